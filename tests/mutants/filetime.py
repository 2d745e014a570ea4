"""Mutants of the rules by which file time follows the wall clocks."""

VOTE = 'storaged/core/time/wallvote.c'
STEER = 'storaged/core/time/wallsteer.c'

MUTANTS = {
    'filetime-majority': (VOTE, '.host_count = round->voter_count,', '.host_count = round->count,'),
    'filetime-past': (VOTE, 'units_add_sat(round->ts_ns, c->shift_ns)', '0'),
    'filetime-steered': (VOTE, 'vote->worth == EVIDENCE_STEERED &&', 'false &&'),
    'filetime-old-setting': (VOTE, 'vote->set_ts_ns <= c->word_ts_ns', 'false'),
    'filetime-utc': (VOTE, 'return has_utc;', 'return has_utc && false;'),
    'filetime-had-utc': (VOTE, 'return !host->had_utc &&', 'return'),
    'filetime-held': (STEER, 'round->verdict.is_held ||', ''),
    'filetime-steered-ends-hold': (VOTE, 'return vote->worth != EVIDENCE_STEERED && shows(', 'return shows('),
    'filetime-held-ends': (VOTE, 'weigh(&c, shows_word, NULL).rank < EVIDENCE_MAJORITY',
                           'weigh(&c, shows_word, NULL).rank < EVIDENCE_UTC'),
    'filetime-held-set': (VOTE, 'all.rank < EVIDENCE_WORD &&', ''),
    'filetime-held-turn': (STEER, 'shiftline_mark_ppb(ppb, shiftline_word(line))', 'ppb'),
    'filetime-word-steps': (VOTE, 'all.rank == EVIDENCE_WORD ?', 'false ?'),
    'filetime-kept-slews': (STEER, 'shift_ns - verdict->slewed_ns', 'shift_ns - EVIDENCE_SAME_NS'),
    'filetime-raised': (VOTE, 'host->worth == EVIDENCE_LOST', 'false'),
    'filetime-epoch': ('storaged/core/time/entrytime.c',
                       'command_time_epoch(a->command) != a->meta.epoch)'
                       '\n\t\treturn RFS_ERR_STALE;\n\tfiletime_aim',
                       'false)\n\t\treturn RFS_ERR_STALE;\n\tfiletime_aim'),
}

ASKED = {name: 'storaged/core/time/wallvote_test' for name in MUTANTS}

LINE = 'common/filetime.c'
SCALE = 'timesyncd/core/scale.c'

for test, table in {
    'common/filetime_test': {
        'i15-lead': (LINE, '? SHIFTLINE_LEAD_NS', '? SHIFTLINE_LEAD_NS / 2'),
        'i15-bend': (LINE, 'if (bends_within(old, ts_ns, from_ns))',
                     'if (bends_within(old, ts_ns, ts_ns))'),
        'filetime-strict': (LINE, '1 - elapsed_ns', '-elapsed_ns'),
    },
    'timesyncd/core/scale_test': {
        'i15-lapse': (SCALE, 'if (end_ns < near_ns)', 'if (end_ns < near_ns)\n\t\treturn 0;\n\tif (false)'),
        'i15-band': (LINE, 'if (order->move < FILETIME_STEP &&', 'if (false &&'),
        'i15-since': (SCALE, 'clock->bound_ns += wider_ns + moved_ns;\n\tclock->part_drift_ns += wider_ns + moved_ns;',
                      'clock->bound_ns += wider_ns;\n\tclock->part_drift_ns += wider_ns;'),
        'i15-life': (SCALE, 'if (end_ns != INT64_MAX)', 'if (end_ns == 0)'),
        'i15-epoch': (SCALE, 'clock.epoch += scale->steps;', ''),
        'i16-continue': (SCALE, 'if (excess_ns <= ROUNDING_NS)',
                         'if (excess_ns <= NS_PER_SEC)'),
        'i16-announce': (SCALE, 'clock.disruptions += scale->steps;', ''),
    },
    'storaged/time/wallclocks_test': {
        'i15-applied': ('storaged/time/wallclocks.c',
                        'cons.last_index > state->applied_index', 'false'),
    },
    'storaged/core/time/wallsteer_test': {
        'filetime-turn': (STEER, 'if (needs_turn', 'if (false && needs_turn'),
        'filetime-own': (STEER, 'return interval_is_empty(both) ?', 'return interval_is_empty(both) && false ?'),
        'filetime-rate': (STEER, 'steer->count < 3', 'steer->count < 3000000'),
    },
}.items():
    MUTANTS.update(table)
    ASKED.update(dict.fromkeys(table, test))
