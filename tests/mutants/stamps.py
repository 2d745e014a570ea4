"""Mutants of the rules by which a new timeline continues the old (I4, I13, I14)."""

PRESENT = 'raftd/core/present.c'
RECKONING = 'raftd/core/reckoning.c'

MUTANTS = {
    'i13-last-entry': ('raftd/core/election.c',
                       'int64_t start_ns = present_start_ns(raft);',
                       'int64_t start_ns = last.epoch ? 0 : present_start_ns(raft);'),
    'i13-from-low': (PRESENT, ': known.time.high_ns;', ': known.time.low_ns;'),
    'i13-rho': (RECKONING, 'units_scale_ppb(elapsed_ns, rates.gain_ppb) + 1', '1'),
    'i13-delivery': (PRESENT, 'told.steady_ns = present->asked_steady_ns;',
                     'told.steady_ns = steady_ns(raft);'),
    'i13-suspend': (PRESENT, 'raft->now.raw_ns + raft->now.slept_ns', 'raft->now.raw_ns'),
    'i13-disruption': (PRESENT, 'reckoning_doubt(&present->known);',
                       'present->known.trust = RAFT_TRUST_NONE;'),
    'i13-restart': (PRESENT, 'if (!same_boot ||', 'if (true || !same_boot ||'),
    'i13-voters': (PRESENT, 'learn(raft, read_answer(raft, m));', ''),
    'i13-ahead': (RECKONING, 'return a->time.high_ns <= b->time.high_ns;',
                  'return a->time.high_ns > b->time.high_ns;'),
    'i13-restored': (RECKONING, 'return other->time.low_ns > best->time.high_ns;',
                     'return false;'),
    'i13-leapt': (PRESENT, 'reckoning_doubt(&present->known);', ''),
    'i13-leapt-unseen': (PRESENT, 'present->known = told;', 'learn(raft, told);'),
    'i13-holdover': (RECKONING, 'config->holdover_ns != 0 &&', 'false &&'),
    'i14-hidden': (PRESENT, 'members_is_quorum(&raft->members, knowing)', 'knowing != 0'),
    'i4-wall-own': (PRESENT, 'own_ns - WALL_AGREES_NS <= least_ns', 'true'),
}

ASKED: dict[str, str | list[str]] = {name: 'raftd/present_test' for name in (
    'i13-restored', 'i13-leapt', 'i13-leapt-unseen', 'i13-holdover', 'i14-hidden',
    'i4-wall-own')}
ASKED.update({name: ['--scenario', 'timeline'] for name in (
    'i13-last-entry', 'i13-suspend', 'i13-disruption', 'i13-restart')})
