"""Rules of hand-overs and transfers of leadership (U-3, U-4)."""

FITNESS = 'raftd/core/fitness.c'

BY_STORY = {
    # It keeps its term although its disk is slow ...
    'forced-hands-back': ('raftd/core/fitness.c',
                          'if (fitness->forced_term == raft->term) '
                          'reasons &= RAFT_UNFIT_HOST;', ''),
    # ... but not when it cannot do a leader's work.
    'forced-with-full-disk': ('raftd/core/fitness.c',
                              'if (fitness->forced_term == raft->term) '
                              'reasons &= RAFT_UNFIT_HOST;',
                              'if (fitness->forced_term == raft->term) '
                              'reasons = 0;'),
}

BY_FITNESS_TEST = {
    'u3-unanswered': (FITNESS, 'peer->progress.fitness.answered &&', ''),
    'u3-heir-is-down': (FITNESS, 'if (alive_a != alive_b) return alive_a;', ''),
    'u4-hang-no-back-off': (FITNESS, 'present_hang_ns(raft) >= 2 * theirs_ns;', 'theirs_ns >= 0;'),
    'u4-hang-never-fades': (FITNESS, 'MIN(halvings, 62)', 'MIN(halvings, 0)'),
    'u4-one-hang-counts-fully': (FITNESS, 'MIN(present_hang_ns(raft), most_ns)',
                                 'MAX(present_hang_ns(raft), most_ns - most_ns)'),
    'u4-successor-hung-too': (FITNESS, 'return hung_a_ns < hung_b_ns;', 'return a < b;'),
    'u4-by-way-of-witness': (FITNESS, 'MAX(theirs_ns, past_hang_ns(raft))', 'MAX(theirs_ns, 0)'),
    'u4-pause-not-inherited': ('raftd/core/timeout_now.c',
                               'fitness_pause(raft, m->timeout_now.pause_ns); election_start',
                               'election_start'),
    'u4-urgent-pauses': (FITNESS, '(fitness->reasons & FITNESS_URGENT) == 0 && raft->now', 'raft->now'),
    'disk-timed-in-silence': (FITNESS, 'if (is_silent(raft, peer)) {', 'if (false) {'),
    'disk-never-stale': (FITNESS, '> FITNESS_DISK_STALE_NS) return 0;', '< 0) return 0;'),
    'disk-by-average': (FITNESS, 'MIN(least_ns, disk->latest_ns[i])', 'MAX(least_ns, 0)'),
    'disk-with-distance': (FITNESS, '- peer->rtt.smoothed_ns;', ';'),
}
BY_CONDITION_TEST = {
    'hung-while-raftd-stood': ('raftd/condition.c', 'looked_raw_ns, CONDITION_LATE_NS)',
                               'looked_raw_ns, INT64_MAX)'),
}

MUTANTS = {**BY_STORY, **BY_FITNESS_TEST, **BY_CONDITION_TEST}

ASKED = {
    **dict.fromkeys(BY_STORY, 'story_test'),
    **dict.fromkeys(BY_FITNESS_TEST, 'raftd/fitness_test'),
    **dict.fromkeys(BY_CONDITION_TEST, 'raftd/condition_test'),
}
