"""Mutants of the checks that keep a node from misreading its files, and of the
cache's defence against chosen names."""

SCAN = 'storaged/store/lmdbscan.c'

MUTANTS = {
    'lmdb-known-library': (SCAN, 'major == 0 && minor == 9 && patch <= PATCH_MAX',
                           'major == 0'),
    'lmdb-foreign-is-no-damage': (SCAN, 'RFS_ERR_CORRUPT && is_foreign(fd)',
                                  'RFS_ERR_BUSY && is_foreign(fd)'),
    'lmdb-one-page-is-damage': (SCAN, 'read_signature(fd, page + head) == found',
                                'read_signature(fd, head) == found'),
    'cache-names-keyed': ('client/mount/cache/cachestore.c',
                          'place->hash = keyhash(&place->key, place->key_bytes);',
                          ''),
}

ASKED = {name: 'storaged/store/state_test' for name in MUTANTS}
ASKED['cache-names-keyed'] = 'client/mount/cache/cachestore_test'
