"""Rules V13 and V14: the default window gives way."""

HISTORY = 'storaged/core/snapshot/history.c'
THINNING = 'storaged/core/snapshot/thinning.c'
UNDO_ROOM = 'storaged/server/undo_room.c'

BY_TEST = {
    'v13-admin': (HISTORY, 'if (!history_is_default(&a->meta)) return RFS_ERR_OK;', ''),
    'v13-idle': (HISTORY, 'history_is_default(meta) && end_ns > meta->ts_ns', 'false'),
    'v13-snapshots': ('storaged/core/snapshot/unshared.c', 'named.ts_ns <= after_ns ||', 'true ||'),
    'v14-exact': (HISTORY, 'if (!older.changed_ns) older.changed_ns = moment.changed_ns;', ''),
    'v14-neighbours': (HISTORY, '!follows(a, ts_ns, newer_ns))', 'false)'),
    'v14-worth': (THINNING, 'fits && thinning->count.worth <= thinning->allowed_worth', 'fits'),
    'v14-spares': (THINNING, 'is_same && thinning->spares_worth &&', 'false &&'),
    'v14-inherits': (THINNING, 'thinning->second_ns == oldest.newer.ts_ns', 'true'),
    'v14-version': (THINNING, '!is_shared(kv, key, &n->moment, &n->older)', 'undo_is_newer(key, &n->older)'),
}

BY_SIMULATOR = {
    'v13-waits': (UNDO_ROOM, 'if (window_room_hope_bytes(room->space, kv) == 0) return 0;', 'return 0;'),
    'v13-first': (UNDO_ROOM, 'acts && find_command(', 'acts && !ends_point && find_command('),
    'v13-limit': ('storaged/server/window_room.c', 'return limit_bytes > 0 &&', 'return false &&'),
}

MUTANTS = BY_TEST | BY_SIMULATOR
ASKED = {name: 'storaged/core/snapshot/thinning_test' if name in BY_TEST else ['--scenario', 'files']
         for name in MUTANTS}
