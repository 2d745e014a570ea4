"""Followers that get their entries in batches (docs/SAFETY.md, U-11)."""

PACE = 'raftd/core/pace.c'

MUTANTS = {
    'pace-clients-wait': (PACE, 'return !p->idle || ', 'return '),
    'pace-all-spare': (PACE, 'can_spare(raft, ~spares, at)',
                       'can_spare(raft, ~0u, at)'),
    'pace-quicker-spare': (PACE, '#define PACE_QUICKER 2',
                           '#define PACE_QUICKER 2000'),
    'pace-unsteady': (PACE, '|| high_ns > PACE_NS', ''),
    'pace-no-deadline': ('raftd/core/raft.c', 'due_ns = earlier(due_ns, '
                         'raft->pace_deadline_raw_ns);', ''),
    'pace-spare-first': ('raftd/core/fitness.c', '&& !p->paced', ''),
    'pace-receipt-waits': (PACE, '~(spares | 1u << at)', 'spares'),
}

ASKED = dict.fromkeys(MUTANTS, 'raftd/pace_test')
