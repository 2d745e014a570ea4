"""Rules I19 and I20: oscillators that are 10 % off, and hosts that are slewed."""

CLOCK = 'common/os/clock_boot.c'

MUTANTS = {
    'rate-leader': ('raftd/core/reads_lease.c', 'oscillator_least_ns(', '('),
    'rate-reader': ('raftd/core/readers.c', 'oscillator_most_ns(', '('),
    'rate-reading': ('raftd/core/lease.c', 'oscillator_least_ns(low_ns)', 'low_ns - low_ns / 30'),
    'rate-reckoning': ('raftd/core/present.c', 'loss_ppb >= 0 && gain_ppb >= 0', 'true'),
    'rate-session': ('client/lib/core/session_lease.c', 'oscillator_least_ns(lease->life_ns)',
                     'lease->life_ns - lease->life_ns / 500'),
    'rate-break': ('storaged/notify/lease_timer.c', '>= LEASES_BREAK_NS)', '>= LEASES_LAPSE_NS)'),
    'slew-counts': (CLOCK, 'clock_raw_ns()', 'clock_monotonic_ns()'),
    'slew-no-suspend': (CLOCK, '+ clock_slept_steady_ns()', ''),
}

ASKED: dict[str, object] = dict.fromkeys(MUTANTS, ['--scenario', 'rates'])
ASKED |= dict.fromkeys(['rate-session', 'slew-counts', 'slew-no-suspend'], ['--scenario', 'locks'])
ASKED['rate-break'] = ['--scenario', 'leases']
ASKED['rate-reckoning'] = 'raftd/present_test'
