"""Bad links and frozen disks in Raft (docs/internals/CONSENSUS.md, E17)."""

FITNESS = 'raftd/core/fitness.c'
GAUGE = 'raftd/core/link_gauge.c'
MAP = 'raftd/core/link_map.c'
READERS = 'raftd/core/readers.c'

BY_SIMULATOR = {
    'e17-leads-on': (FITNESS, 'reasons &= ~RAFT_LINKS_GOOD;',
                     'reasons &= ~(RAFT_LINKS_GOOD | RAFT_UNFIT_LINK);'),
    'e17-wins-back': ('raftd/core/election.c', '&& !fitness_yields(raft)', ''),
    'e17-never-steps-down': (
        FITNESS, 'best_position(raft) != MEMBERS_NONE) return false;',
        'best_position(raft) != MEMBERS_NONE) return true;'),
    'e17-slow-is-absolute': (MAP, 'map->best_bytes_per_sec / SLOW_FACTOR',
                             'map->best_bytes_per_sec + 1000000'),
    'e17-congestion-is-loss': (GAUGE, 'gauge->base_rtt_ns / 4) return 0;',
                               'gauge->base_rtt_ns / 4) return INT64_MAX;'),
    'e17-busy-host-is-slow': (GAUGE, '&& gap_ns / 2 > sent_ns[GAPS / 2]', ''),
    'e17-loss-never-ends': (GAUGE, 'reading->lossy = false;', '(void)0;'),
    'e17-frozen-disk-reads': (READERS, 'return next <= raft->commit_index &&',
                              'return false &&'),
}
BY_FITNESS_TEST = {
    'e17-any-successor': (FITNESS, 'if (link_class(raft, best) != 0)',
                          'if (false)'),
    'e17-yields-for-ever': (
        FITNESS, 'return raft->now.raw_ns < fitness->yield_until_raw_ns;',
        'return true;'),
}
BY_READERS_TEST = {
    'e17-bad-link-reads': (READERS, '(peer->condition & RAFT_UNFIT_LINK) != 0',
                           'false'),
}

MUTANTS = {**BY_SIMULATOR, **BY_FITNESS_TEST, **BY_READERS_TEST}

ASKED: dict[str, object] = {
    **dict.fromkeys(BY_SIMULATOR, ['--scenario', 'links', '--nodes', '3']),
    **dict.fromkeys(BY_FITNESS_TEST, 'raftd/fitness_test'),
    **dict.fromkeys(BY_READERS_TEST, 'raftd/readers_test'),
}
