"""Mutants of the rules for a majority that lags (G5, U-11, E16); see tests/sim/mutants.py."""

MAJORITY = 'raftd/core/majority.c'

MUTANTS = {
    'g5-passes-limbo': ('raftd/core/reads_queue.c', 'in_limbo ? raft->term : 0', 'in_limbo ? 0 : 0'),
    'e16-overtakes': ('raftd/core/replicate.c', 'm->is_heartbeat = p->round_due;', ''),
    'e16-probe': ('raftd/core/append_entries.c',
                  '&& MAX(match, m->append_reply.received_index) >= p->next_index - 1', ''),
    'u11-last-voter': (MAJORITY, 'return MAX(usual_ns, most_ns);', 'return usual_ns;'),
    'u11-backlog': (MAJORITY, 'has_backlog(raft, &peer->progress) ||', ''),
    'u11-stall': (MAJORITY, '&& now_ns - quorum_ns < MAJORITY_STALL_NS', ''),
}

ASKED: dict[str, object] = dict.fromkeys(MUTANTS, 'raftd/majority_test')
