"""Time that no process saw: suspends of the machine, pauses of the node."""

MUTANTS = {
    # The simulator lets raftd and storaged run before timesyncd has noticed.
    'suspend-raft': ('raftd/core/raft.c',
                     'raft->now.disruptions || slept', 'raft->now.disruptions'),
    'suspend-page': ('shm/lease.c',
                     'clock_suspended_since(cons.lease_slept_ns)', 'false'),
    'suspend-lease': ('shm/lease.c',
                      'cons->lease_valid && !slept &&',
                      'cons->lease_valid &&'),
    'suspend-clock': ('raftd/pages.c',
                      '|| is_from_before_suspend(&sample, pages->slept_ns)',
                      ''),
    # A pause of the virtual machine (I7c).
    'guest-unseen': ('common/os/clock_slept.c', 'slept_ns - clock_paused_ns()', 'slept_ns'),
    'guest-lease': ('shm/lease.c', 'clock_paused_since(&clock.pause, now_ns)', 'false'),
    'guest-raft': ('raftd/pages.c', 'paused_ns != pages->paused_ns', 'false'),
    'guest-raft-clock': ('raftd/pages.c', 'clock_paused_since(&sample.pause, now->raw_ns)', 'false'),
    'guest-reading': ('shm/rfsclock.c', 'clock_paused_since(&sample->pause, raw_ns)', 'false'),
    'guest-session': ('client/lib/core/session_lease.c', 'lease->doubted_boot_ns = boot_ns;', '(void)boot_ns;'),
    'guest-rate': ('common/pause.c', 'MAX(khz, watch->khz)', 'watch->khz'),
    'guest-rested': ('common/pause.c', 'span_ns > CLEAR_SPAN_NS', 'false'),
    'pause-counts': ('supervisor/core/running.c',
                     'gap_ns > RUNNING_GAP_MAX_NS ? RUNNING_PULSE_NS : gap_ns',
                     'gap_ns'),
}

ASKED = {
    'suspend-raft': ['--scenario', 'clocks'],
    'suspend-page': 'shm/lease_test',
    'suspend-lease': 'shm/lease_test',
    'suspend-clock': 'raftd/pages_test',
    'guest-unseen': 'common/clock_test',
    'guest-lease': 'shm/lease_test',
    'guest-raft': 'raftd/pages_test',
    'guest-raft-clock': 'raftd/pages_test',
    'guest-reading': 'shm/rfsclock_test',
    'guest-session': 'client/lib/core/exchange_test',
    'guest-rate': 'common/pause_test',
    'guest-rested': 'common/pause_test',
    'pause-counts': 'supervisor/running_test',
}
