"""E10 and E11: a copy needs the state's hash, and its node must confirm it."""

COPY_CHECK = 'storaged/data/copy_check.c'
COPY_COUNT = 'storaged/core/copies/copy_count.c'

BY_SIMULATOR = {
    'e10-read-by-id': ('storaged/server/readfile.c', '!hash_matches(whole, bytes, first->extent.sha256)', 'false'),
    'e10-file-by-id': (COPY_CHECK, 'RFS_ERR_OK && memcmp(sha256, item->sha256, HASH_BYTES) == 0', 'RFS_ERR_OK'),
    'e11-silence-counts': (COPY_COUNT, 'return knows_its_copies(node) &&',
                           'return (knows_its_copies(node) || !node->answers) &&'),
    'e11-behind-counts': (COPY_COUNT, '&& !node->is_behind', ''),
    'e11-awaited-counts': (COPY_COUNT, '&& !id_spans_has(&node->awaited, chunk)', ''),
}

BY_TEST = {
    'e10-record-by-id': (COPY_CHECK, '? record_matches(&reader, item)', '? record_matches(&reader, item) || true'),
    'e10-archive-by-id': ('storaged/data/readchunk.c', 'if (sha256 != NULL)', 'if (false)'),
    'e10-base-by-id': ('storaged/disk/chunk_diff.c', 'memcmp(old.sha256, record->sha256, sizeof(old.sha256)) != 0',
                       'old.state != record->state'),
    'e10-old-file-stays': ('storaged/disk/chunks.c', 'put->supersedes &&', 'false &&'),
}

MUTANTS = {**BY_SIMULATOR, **BY_TEST}
ASKED = {name: 'storaged/data/backfill_test' if name in BY_TEST else ['--scenario', 'copies'] for name in MUTANTS}
