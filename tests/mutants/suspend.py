"""Time that no process saw: suspends of the machine, pauses of the node."""

MUTANTS = {
    # The simulator lets raftd and storaged run before timesyncd has noticed.
    'suspend-raft': ('raftd/core/raft.c',
                     'raft->now.disruptions || slept', 'raft->now.disruptions'),
    'suspend-page': ('shm/lease.c',
                     'clock_slept_since(cons.lease_slept_ns)', 'false'),
    'suspend-lease': ('shm/lease.c',
                      'cons->lease_valid && !slept &&',
                      'cons->lease_valid &&'),
    'suspend-clock': ('raftd/pages.c',
                      '|| is_from_before_suspend(&sample, pages->slept_ns)',
                      ''),
    'pause-counts': ('supervisor/core/running.c',
                     'gap_ns > RUNNING_GAP_MAX_NS ? RUNNING_PULSE_NS : gap_ns',
                     'gap_ns'),
}

ASKED = {
    'suspend-raft': ['--scenario', 'clocks'],
    'suspend-page': 'shm/lease_test',
    'suspend-lease': 'shm/lease_test',
    'suspend-clock': 'raftd/pages_test',
    'pause-counts': 'supervisor/running_test',
}
