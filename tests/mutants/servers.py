"""Mutants of the rules for NTP servers, pools and the host's clock as references."""

NTP = 'timesyncd/core/ntp.c'
LINEUP = 'timesyncd/core/lineup.c'
KERNEL = 'timesyncd/core/kernelclock.c'

MUTANTS = {
    'ntp-precision': (NTP, 'widen_stamps(exchange, stamp_error_ns);',
                      'widen_stamps(exchange, 0);'),
    'ntp-precision-t1': (NTP, 'exchange->t1_ns -= exchange->coarse_ns;', ''),
    'ntp-precision-order': (NTP, 't3_ns < t2_ns - 2 * stamp_error_ns', 't3_ns < t2_ns'),
    'ntp-coarse': (NTP, 'return NTP_TOO_COARSE;', 'return NTP_TAKEN;'),
    'ntp-era': (NTP, 'while (NTP_RELEASE_S - s > ERA_S / 2)', 'while (-s > ERA_S / 2)'),
    'ntp-smear': (NTP, 'if (phase == LEAP_FAR ||', 'if (phase != LEAP_WINDOW ||'),
    'ntp-leap-silence': (NTP, 'width_ns >= NS_PER_SEC', 'width_ns >= 9 * NS_PER_SEC'),
    'ntp-rebase': ('timesyncd/core/upstream.c', '< EXCHANGE_RAW_MAX_NS / 2', '< INT64_MAX'),
    'leap-half-year': ('timesyncd/core/leap.c', 'second ? 184 : 181 + long_year',
                       'second ? 31 : 334 + long_year'),
    'pool-wrong': (LINEUP, '2 * standing.agreeing <= standing.heard', 'standing.agreeing == 0'),
    'pool-tie': (LINEUP, '2 * standing.agreeing <= standing.heard',
                 '2 * standing.agreeing < standing.heard'),
    'pool-slow': (LINEUP, '2 * standing.far_better >= standing.heard',
                  'standing.far_better > standing.heard'),
    'pool-strikes': (LINEUP, 'is_heard(seat) && seat->strikes >= LINEUP_STRIKES',
                     'is_heard(seat) && seat->strikes >= 1'),
    'pool-ageing': (LINEUP, 'b->heard_ns - a->heard_ns', '0'),
    'pool-ban': (LINEUP, 'offer->asked_ns + LINEUP_BAN_NS', 'offer->asked_ns'),
    'pool-pause': (LINEUP, 'entry->looked_ns + pause_of(lineup, index)', 'entry->looked_ns'),
    'pool-four': (LINEUP, 'filled - singles', 'LINEUP_SEATS - singles'),
    'pool-max-peers': (LINEUP, '++count > lineup->max_seats', '++count > LINEUP_SEATS'),
    'pool-spare-pause': (LINEUP, '2 * lineup->spare_pause_ns + ', ''),
    'servers-min-peers': ('timesyncd/core/reference.c', 'count_of(agreeing) < roll->least', 'false'),
    'kernel-rtcsync': (KERNEL, '!lacks_only_rtcsync(kernel)',
                       '(!lacks_only_rtcsync(kernel) || state == TIME_ERROR)'),
    'kernel-ntpd': (KERNEL, 'others = STA_PLL | STA_FLL', 'others = STA_FLL'),
}

TESTS = {'ntp-rebase': 'upstream', 'leap': 'utc', 'ntp': 'ntp', 'pool': 'lineup',
         'kernel': 'kernelclock', 'servers': 'reference'}
ASKED = {name: f'timesyncd/core/{TESTS.get(name) or TESTS[name.split("-")[0]]}_test'
         for name in MUTANTS}
