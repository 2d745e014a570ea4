"""Rules of storaged's stores: what is durable, and what may be believed."""

NAMES = 'storaged/store/chunk_names.c'
MUTANTS = {
    'packs-found-are-durable': (
        'storaged/store/packs.c', 'pack->durable_bytes = proven_bytes(packs, pack);',
        'pack->durable_bytes = pack->file_bytes;'),
    'packs-found-are-not-rewritten': (
        'storaged/store/packs.c', '.again = pack->found && packs->has_mark,',
        '.again = false,'),
    'packs-failed-sync-is-retried': (
        'storaged/store/packs.c', 'pack->failed = true;', ''),
    'state-clean-without-packs': (
        'storaged/store/state.c', 'enum rfs_err err = sync_packs(state);',
        'enum rfs_err err = RFS_ERR_OK;'),
    'snapshot-found-is-not-synced': (
        'storaged/store/snapshot.c', 'if (fsync(snapshots->dir_fd) != 0) { err =',
        'if (0) { err ='),
    'chunk-directory-may-vanish': (NAMES, 'if (is_durable)', 'if (true)'),
    'pruned-directory-stays-durable': (NAMES, 'if (is_removed) {', 'names->removed_count += is_removed; if (false) {'),
    'pruning-during-a-sync-is-missed': (NAMES, 'names->removed_count++;', ''),
    'chunk-head-is-believed': (
        'storaged/store/chunkfile.c', 'return chunkfile_check(file, 0, data, bytes);',
        'return RFS_ERR_OK;'),
    'sound-snapshot-is-passed-over': (
        'storaged/store/snapshot.c', '!is_unreadable(snapshots, &names[i])', 'false'),
    'durable-snapshot-is-taken-back': (
        'storaged/store/snapshot.c', 'if (is_new)', ''),
    'state-value-is-not-verified': (
        'storaged/store/totals.c', 'return *crc == totals_crc(key, *value);',
        'return true;'),
    'state-absence-is-not-verified': (
        'storaged/store/lmdbkv.c', 'if (!t->env->summed) return RFS_ERR_NOENT;',
        'return RFS_ERR_NOENT;'),
    'state-totals-are-not-compared': (
        'storaged/store/lmdbscan.c', 'scan->stored.sum == scan->counted.sum',
        'true'),
    'state-is-not-scanned-at-start': (
        'storaged/store/state.c', 'lmdbscan_file(state->path)', 'RFS_ERR_OK'),
    'checkpoint-spreads-damage': (
        'storaged/store/snapshot.c',
        'lmdbscan_file_until(path, stop)', 'RFS_ERR_OK'),
}

ASKED = {name: 'storaged/store/powercut_test' for name in MUTANTS}
ASKED.update({
    'chunk-head-is-believed': 'storaged/store/chunks_test',
    'state-value-is-not-verified': 'storaged/store/lmdbscan_test',
    'state-absence-is-not-verified': 'storaged/store/lmdbscan_test',
    'state-totals-are-not-compared': 'storaged/store/lmdbscan_test',
    'state-is-not-scanned-at-start': 'storaged/store/state_test',
    'checkpoint-spreads-damage': 'storaged/store/state_test',
})
