"""Rules of storaged's stores: what is durable, and what may be believed."""

NAMES = 'storaged/disk/chunk_names.c'
MUTANTS = {
    'packs-found-are-durable': (
        'storaged/disk/packs.c', 'pack->durable_bytes = proven_bytes(packs, pack);',
        'pack->durable_bytes = pack->file_bytes;'),
    'packs-found-are-not-rewritten': (
        'storaged/disk/packs.c', '.again = pack->found && packs->has_mark,',
        '.again = false,'),
    'packs-failed-sync-is-retried': (
        'storaged/disk/packs.c', 'pack->failed = true;', ''),
    'state-clean-without-packs': (
        'storaged/disk/state.c', 'enum rfs_err err = sync_packs(state);',
        'enum rfs_err err = RFS_ERR_OK;'),
    'snapshot-found-is-not-synced': (
        'storaged/disk/snapshot.c', 'if (fsync(snapshots->dir_fd) != 0) { err =',
        'if (0) { err ='),
    'chunk-directory-may-vanish': (NAMES, 'if (is_durable)', 'if (true)'),
    'pruned-directory-stays-durable': (NAMES, 'if (is_removed) {', 'names->removed_count += is_removed; if (false) {'),
    'pruning-during-a-sync-is-missed': (NAMES, 'names->removed_count++;', ''),
    'chunk-head-is-believed': (
        'storaged/disk/chunkfile.c', 'return chunkfile_check(file, 0, data, bytes);',
        'return RFS_ERR_OK;'),
    'sound-snapshot-is-passed-over': (
        'storaged/disk/snapshot.c', '!is_unreadable(snapshots, &names[i])', 'false'),
    'durable-snapshot-is-taken-back': (
        'storaged/disk/snapshot.c', 'if (is_new)', ''),
    'state-value-is-not-verified': (
        'storaged/disk/totals.c', 'return *crc == totals_crc(key, *value);',
        'return true;'),
    'state-absence-is-not-verified': (
        'storaged/disk/lmdbkv.c', 'if (!t->env->summed) return RFS_ERR_NOENT;',
        'return RFS_ERR_NOENT;'),
    'state-totals-are-not-compared': (
        'storaged/disk/lmdbcheck.c', '!totals_equal(stored, check->counted)',
        'stored.records != check->counted.records'),
    'state-branches-are-not-checked': (
        'storaged/disk/lmdbcheck.c', '!searches_arrive(check, key)', 'false && searches_arrive(check, key)'),
    'state-free-pages-are-not-tried': (
        'storaged/disk/lmdbtrial.c', 'err == RFS_ERR_OK && done < count', 'false && done < count'),
    'state-misplaced-page-hides-records': (
        'storaged/disk/lmdbkv.c', 'lmdbcheck_are_near(before.data, after.data)', 'true'),
    'state-lost-commit-is-pinned': (
        'storaged/disk/lmdbkv.c', 'info.me_last_txnid != mdb_txn_id(pin->txn)', 'false'),
    'state-map-grows-under-a-scan': (
        'storaged/disk/state.c', 'if (state->events->grows)', 'if (false)'),
    'state-is-not-scanned-at-start': (
        'storaged/disk/state.c', '? lmdbtrial_file(state->path, state->staged_path)', '? RFS_ERR_OK'),
    'checkpoint-spreads-damage': (
        'storaged/disk/snapshot.c',
        'lmdbcheck_file(path, stop)', 'RFS_ERR_OK'),
}

ASKED = {name: 'storaged/disk/powercut_test' for name in MUTANTS}
ASKED.update({
    'chunk-head-is-believed': 'storaged/disk/chunks_test',
    'state-value-is-not-verified': 'storaged/disk/lmdbcheck_test',
    'state-absence-is-not-verified': 'storaged/disk/lmdbcheck_test',
    'state-totals-are-not-compared': 'storaged/disk/lmdbcheck_test',
    'state-branches-are-not-checked': 'storaged/disk/lmdbcheck_test',
    'state-free-pages-are-not-tried': 'storaged/disk/lmdbcheck_test',
    'state-misplaced-page-hides-records': 'storaged/disk/lmdbcheck_test',
    'state-lost-commit-is-pinned': 'storaged/disk/lmdbcheck_test',
    'state-map-grows-under-a-scan': 'storaged/log/state_scrub_test',
    'state-is-not-scanned-at-start': 'storaged/disk/state_test',
    'checkpoint-spreads-damage': 'storaged/disk/state_test',
})
