"""Rules V1 to V4: snapshots and earlier times."""

MUTANTS = {
    'undo-first': ('storaged/core/undo.c',
                   '!find(writer->below, key, newest->ts_ns, &image);',
                   'find(writer->below, key, newest->ts_ns, &image) >= 0;'),
    'undo-older': ('storaged/core/undo.c',
                   'older->ts_ns, &image) == ts_ns)',
                   'older->ts_ns, &image) == 0)'),
    'undo-chunk': ('storaged/core/chunkmap.c',
                   'if (record->refs > 0 || record->kept > 0) {',
                   'if (record->refs > 0) {'),
    'history-passed': ('storaged/core/timetravel.c',
                       's->is_ahead = at_ns >= history_time_ns(s->meta);', ''),
    'history-window': ('storaged/core/history.c',
                       'units_add_sat(next_ns > next.ts_ns ? next_ns : next.ts_ns,',
                       'units_add_sat(first_ns + 0 * next_ns,'),
    'history-holds': ('storaged/core/history.c',
                      'holds_older(a->kv, command->offset)',
                      'holds_older(a->kv, 0)'),
}

ASKED = {name: 'storaged/history_test' for name in MUTANTS}
