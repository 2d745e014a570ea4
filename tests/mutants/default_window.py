"""Rules V11 to V14: the past gives way."""

HISTORY = 'storaged/core/snapshot/history.c'
THINNING = 'storaged/core/snapshot/thinning.c'
GIVE_WAY = 'storaged/core/snapshot/give_way.c'

BY_TEST = {
    'v12-pin-shortening': (HISTORY, 'pinned_ns && pinned_ns < ts_ns ? pinned_ns : ts_ns', 'ts_ns + 0 * pinned_ns'),
    'v12-pin-session': ('storaged/core/snapshot/pins.c', 'a->meta.history.pinned_from_ns && erase(a->kv, session)',
                        'session == 0'),
    'v13-admin': (HISTORY, 'if (!history_is_default(&a->meta)) return RFS_ERR_OK; reader_init(', 'reader_init('),
    'v13-idle': (HISTORY, 'may_wait && end_ns < idle_ns', 'may_wait && false'),
    'v13-day': (THINNING, 'age_ns < THINNING_DAY_NS', 'false'),
    'v13-snapshots': ('storaged/core/snapshot/unshared.c', 'named.ts_ns <= after_ns ||', 'true ||'),
    'v14-exact': (HISTORY, 'if (!older.changed_ns) older.changed_ns = moment.changed_ns;', ''),
    'v14-neighbours': (HISTORY, '!follows(a, ts_ns, newer_ns))', 'false)'),
    'v14-deleted': (THINNING, 'if (deleted == DELETED_NONE)', 'if (fits)'),
    'v14-version': (THINNING, '!is_shared(kv, key, &n->moment, &n->older)', 'undo_is_newer(key, &n->older)'),
}

BY_TABLE = {
    'v13-margin': (GIVE_WAY, '(!is_ample || facts->writer != GIVE_WAY_NO_WRITER)',
                   'facts->writer != GIVE_WAY_NO_WRITER'),
    'v13-witness': (GIVE_WAY, 'may_end && disk->holds_data &&', 'may_end &&'),
}

BY_SIMULATOR = {
    'v13-fifth': (GIVE_WAY, 'free_bytes > disk->total_bytes / AMPLE_SHARE', 'free_bytes > disk->total_bytes / 4'),
    'v13-waits': ('storaged/server/undo_room.c', 'if (awaits_reports(room) || lasts(room->hoping_raw_ns))',
                  'if (awaits_reports(room) && false)'),
    'v13-first': (GIVE_WAY, 'return MIN(wanted.step, GIVE_WAY_SHORTER);', 'return wanted.step;'),
    'v13-limit': (GIVE_WAY, 'facts->limit_bytes > 0 &&', 'false &&'),
}

MUTANTS = BY_TEST | BY_TABLE | BY_SIMULATOR
ASKED: dict[str, str | list[str]] = dict.fromkeys(BY_TEST, 'storaged/core/snapshot/thinning_test')
ASKED |= dict.fromkeys(BY_TABLE, 'storaged/core/snapshot/give_way_test')
ASKED |= dict.fromkeys(BY_SIMULATOR, ['--scenario', 'files'])
