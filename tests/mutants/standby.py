"""Status judges a lag by the time to catch up (E8), and a witness's lag stays short (N10, N11)."""

LAG = 'raftd/lag.c'
MUTATION = 'storaged/server/mutation.c'

SIMULATED = {
    'e8-ignores-lag': ('health/checks_progress.c', 'check_lag(found, node);', '(void)check_lag;'),
    'e8-by-age': (LAG, 'if (age_ns < YOUNG_NS || gauge->step_count < 2)', 'if (true)'),
    'e8-any-voter': ('health/catch_up.c', 'sorted_ns[majority] : -1', 'sorted_ns[majority - 1] : -1'),
    'n10-no-budget': ('raftd/core/append_entries.c', 'raft->leader_budget = m->append.budget;', ''),
    'n10-never-diverts': ('storaged/core/copies/write_way.c', 'is_small && write->bytes > write->witness_bytes',
                          'false'),
    'n10-never-slows': (MUTATION, 'if (delay_ns == 0 || !may_be_slowed(command))',
                        'if (true || !may_be_slowed(command))'),
    'n11-waits-for-hopeless': (LAG, 'lag_ns < HOPELESS_NS && gauge->stalled_ns < HOPELESS_STALLED_NS', 'true'),
}
TESTED = {
    'e8-judges-bursts': (LAG, 'if (age_ns < YOUNG_NS || gauge->step_count < 2)', 'if (age_ns < 0)'),
    'n10-needed-witness': (LAG, '2 * data_count > voter_count ? budget', '2 * data_count + 1 >= voter_count ? budget'),
    'n10-only-voters': (LAG, 'if (condition & RAFT_UNFIT_WITNESS)',
                        'if (peer->voter && condition & RAFT_UNFIT_WITNESS)'),
    'n11-waits-for-silent': (LAG, '!was_heard || peer->snapshotting', '(was_heard && false) || peer->snapshotting'),
}

MUTANTS = SIMULATED | TESTED
ASKED = dict.fromkeys(SIMULATED, ['--scenario', 'standby']) | dict.fromkeys(TESTED, 'raftd/lag_test')
# A wrong verdict must show by its consequence for the clients.
ASKED['e8-ignores-lag'] = ['--scenario', 'standby', '--skip', 'witness-hopeless,pause-told']
