"""D19, D20: staged chunks count only after their sync, and then survive a power cut."""

CHUNKS = 'storaged/disk/chunks.c'

BY_TEST = {
    'd2-resent-chunk-is-deleted': (CHUNKS, 'if (asides[i].is_new)', 'if (true)'),
    'd2-failed-rename-counts': (CHUNKS, 'chunks->has_doubtful_name = true;', '(void)0;'),
    'd19-data-is-not-synced': (CHUNKS, 'fdatasync(bundle->aside.fd) == 0', 'true'),
    'd19-names-are-not-synced': (CHUNKS, '&& chunk_names_sync(&chunks->names, named) == RFS_ERR_OK', ''),
    'd19-last-length-is-lost': (CHUNKS, 'ftruncate(bundle->aside.fd, bytes) == 0', 'bytes > 0'),
    'd19-failed-sync-is-forgotten': (CHUNKS, 'bundle->unsynced_count = 0;',
                                     'bundle->unsynced_count = bundle->has_failed = 0;'),
    'd19-deletion-is-damage': (CHUNKS, '&& !chunks_has(chunks, id)', '&& false'),
    'd20-blanks-are-not-synced': ('storaged/disk/blanks.c', 'fsync(blanks->dir_fd) == 0', 'true'),
    'd20-blank-goes-early': (CHUNKS, '(void)chunk_names_sync(&chunks->names, blank->named);', '(void)0;'),
    'd20-failed-sync-counts': (CHUNKS, 'blank->failed_syncs == chunks->names.failed_syncs', 'true'),
    'd20-nothing-is-recovered': (CHUNKS, 'ids[i] = id;', 'ids[i] = 0;'),
    'd20-torn-chunk-is-named': (CHUNKS, '|| chunkfile_check(&file, 0, data, file.bytes))', ')'),
}
BY_SIMULATOR = {
    'd19-staged-is-durable': ('storaged/data/staging.c', 'awaits_seal = stage->is_closed = true;',
                              'durable |= UINT64_C(1) << i;'),
    'd19-one-copy-is-enough': ('storaged/data/group_sync.c', 'members_hold(members, holders)', 'holders != 0'),
}

MUTANTS = {**BY_TEST, **BY_SIMULATOR}
ASKED = {name: 'storaged/disk/bundle_test' if name in BY_TEST else ['--scenario', 'files'] for name in MUTANTS}
