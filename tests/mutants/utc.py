"""Mutants of the rules by which the clock follows steps of UTC and leap seconds."""

UTC = 'timesyncd/core/utc.c'
LEAP = 'timesyncd/core/leap.c'

MUTANTS = {
    'utc-floor': (UTC, 'if (floor_ns <= aim.low_ns)', 'if (floor_ns <= INT64_MAX)'),
    'utc-confirm': (UTC, 'raw_ns - utc->wild_since_ns < UTC_CONFIRM_NS',
                    'raw_ns - utc->wild_since_ns < 0'),
    'utc-witness': (UTC, 'peer->clock.stratum <= 2', 'peer->clock.stratum <= 9999'),
    'utc-no-disruption': ('timesyncd/core/timesync.c', 'return nodes > 0 &&',
                          'return nodes < 99 &&'),
    'utc-catch-up': ('timesyncd/core/judge.c',
                     'discipline_aim(&t->discipline, got.truth);', '(void)got;'),
    'leap-majority': (UTC, 'votes > voters / 2', 'k > 0 && votes > 0'),
    'leap-void': (LEAP, 'clock->void_after_ns = void_ns;', '(void)void_ns;'),
    'leap-either-count': (LEAP, 'return interval_widen(claim, NS_PER_SEC);',
                          'return claim;'),
}

ASKED = {name: 'timesyncd/core/utc_test' for name in MUTANTS}
