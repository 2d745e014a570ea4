"""Mutants of the checks that keep a node from misreading its files, and of the
cache's defence against chosen names."""

MUTANTS = {
    'lmdb-foreign-is-no-damage': ('storaged/disk/lmdbcheck.c',
                                  'code == MDB_INVALID || code == MDB_VERSION_MISMATCH', 'false'),
    'cache-names-keyed': ('client/mount/cache/cachetable.c',
                          'place->hash = keyhash(&place->key, place->key_bytes);',
                          ''),
}

ASKED = {name: 'storaged/disk/state_test' for name in MUTANTS}
ASKED['cache-names-keyed'] = 'client/mount/cache/cachetable_test'
