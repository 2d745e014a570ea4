"""Rules V1 to V10: snapshots and earlier times."""

MUTANTS = {
    'undo-first': ('storaged/core/snapshot/undo.c',
                   '!find(writer->below, key, newest->ts_ns, &image);',
                   'find(writer->below, key, newest->ts_ns, &image) >= 0;'),
    'undo-older': ('storaged/core/snapshot/undo.c',
                   'older->ts_ns, &image) == ts_ns)',
                   'older->ts_ns, &image) == 0)'),
    'undo-quota': ('storaged/core/snapshot/undo.c', '(writer->keeps_quotas && !value)', 'false'),
    'undo-quota-early': ('storaged/core/snapshot/undo.c', '(writer->keeps_quotas && !value)', '!value'),
    'undo-chunk': ('storaged/core/record/chunkmap.c',
                   'if (record->refs > 0 || record->kept > 0) {',
                   'if (record->refs > 0) {'),
    'history-passed': ('storaged/core/snapshot/timetravel.c',
                       's->is_ahead = at_ns >= history_time_ns(s->meta);', ''),
    'history-window': ('storaged/core/snapshot/history.c',
                       'units_add_sat(next_ns > next.ts_ns ? next_ns : next.ts_ns,',
                       'units_add_sat(first_ns + 0 * next_ns,'),
    'undo-point-early': ('storaged/core/snapshot/history.c', 'a->ts_ns > due_ns', 'a->ts_ns > due_ns / 2'),
    'undo-point-idle': ('storaged/core/snapshot/history.c', 'return undo_ns &&', 'return false &&'),
    'undo-point-shortened': ('storaged/core/snapshot/history.c', 'end_ns > moment.end_ns', 'true'),
    'undo-point-limit': ('storaged/core/snapshot/history.c', 'count < UNDO_POINT_USER_MAX',
                         'count <= UNDO_POINT_USER_MAX'),
    'history-holds': ('storaged/core/snapshot/history.c',
                      'delegations_older(a->kv, command_log_index(a->command))',
                      'delegations_older(a->kv, 0)'),
}

ASKED = {name: 'storaged/core/snapshot/history_test' for name in MUTANTS}

HISTORY = 'storaged/core/snapshot/history.c'
TRAVEL = 'storaged/core/snapshot/timetravel.c'

OF_TIMES = {
    'times-changed': (HISTORY, 'newest->changed_ns = now.time_ns;',
                      'newest->changed_ns = now.ts_ns;'),
    'times-due': (HISTORY, 'time_ns(a) > due_time_ns(history))',
                  'a->ts_ns > history->due_ns)'),
    'times-era': (HISTORY, 'if (time_ns(a) < a->file_ns)', 'if (false)'),
    'times-slow': (HISTORY, 'next_ns > next.ts_ns ? next_ns : next.ts_ns',
                   'next_ns < next.ts_ns ? next_ns : next.ts_ns'),
    'times-skipped': (TRAVEL, '!next.stepped_from_ns ||', 'true ||'),
    'times-before-step': (TRAVEL, 'answer->moment = next;', '(void)next;'),
    'times-twice': (TRAVEL, '&& competes(s, moment))', '&& !competes(s, moment))'),
    'times-slewed': (TRAVEL, 'TIMETRAVEL_SLEWING, moment->unslewed_ns',
                     'TIMETRAVEL_SLEWING, 0'),
    'times-earlier': (TRAVEL, 'step_ns <= TIMETRAVEL_OVERLAP_NS', 'step_ns < 0'),
    'times-log': ('storaged/core/time/entrytime.c', '(void)entrytime_steer(&a);', '(void)a;'),
}

MUTANTS.update(OF_TIMES)
ASKED.update({name: 'storaged/core/snapshot/timetravel_test' for name in OF_TIMES})
