"""Migrations that VMClock reports (I7b), reference clocks, and the ClockBound segment."""

MUTANTS = {
    'vmclock-lease': ('shm/lease.c',
                      'clock.vm_marker != 0 && clock.vm_marker != vmclock_marker()', 'false'),
    'vmclock-fast-reading': ('shm/rfsclock.c', 'LIKELY(!vmclock_is_watched())', 'true'),
    'vmclock-slow-reading': ('shm/rfsclock.c', 'vmclock_moved_since(sample->vm_marker)', 'false'),
    'vmclock-raft': ('raftd/pages.c', 'pages->slept_ns++;', ''),
    'vmclock-raft-clock': ('raftd/pages.c', 'vmclock_moved_since(sample.vm_marker)', 'false'),
    'vmclock-hold': ('client/mount/delegation/deleg_state.c', 'vmclock_moved_since(deleg->vm_marker)', 'false'),
    'vmclock-boot': ('common/os/clock_boot.c', 'boot_ns + vmclock_leap_ns()', 'boot_ns'),
    'vmclock-disrupts': ('timesyncd/net/stamps.c', 'now->vm_marker != last->vm_marker', 'false'),
    'vmclock-late': ('common/os/vmclock.c', 'late_marker = leaps->marker;', ''),
    'refclock-drift': ('timesyncd/core/refclock.c', 'units_scale_ppb(reading->error_ns, rho_ppb)',
                       'units_scale_ppb(0, rho_ppb)'),
    'refclock-pulse': ('timesyncd/core/refclock.c', 'half_ns + reading->error_ns > PULSE_REACH_NS', 'false'),
    'clockbound-slew': ('timesyncd/core/wallbound.c', 'host->pace_ppb + WALLBOUND', 'WALLBOUND'),
    'clockbound-epoch': ('timesyncd/core/wallbound.c', 'utc->epoch != REFERENCE_EPOCH', 'false'),
    'clockbound-leap': ('timesyncd/core/wallbound.c', 'bound->bound_ns += NS_PER_SEC', 'bound->bound_ns += 0'),
}

ASKED = {
    'vmclock-lease': 'shm/lease_test',
    'vmclock-fast-reading': 'shm/rfsclock_test',
    'vmclock-slow-reading': 'shm/rfsclock_test',
    'vmclock-raft': 'raftd/pages_test',
    'vmclock-raft-clock': 'raftd/pages_test',
    'vmclock-hold': 'client/mount/delegation/deleg_test',
    'vmclock-boot': 'common/vmclock_test',
    'vmclock-disrupts': 'timesyncd/net/stamps_test',
    'vmclock-late': 'common/vmclock_test',
    'refclock-drift': 'timesyncd/core/refclock_test',
    'refclock-pulse': 'timesyncd/core/refclock_test',
    'clockbound-slew': 'timesyncd/output/clockbound_test',
    'clockbound-epoch': 'timesyncd/output/clockbound_test',
    'clockbound-leap': 'timesyncd/output/clockbound_test',
}
