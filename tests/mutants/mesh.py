"""Mutants of the rules by which a mesh keeps its time when the carrier is paused."""

MUTANTS = {
    'mesh-blames-self': ('timesyncd/core/judge.c', 'got.verdict = SELECT_LEADER_BROKE;',
                         '(void)got;'),
    'mesh-asks-back': ('timesyncd/core/asking.c', 'if (unsynced &&', 'if (false && unsynced &&'),
    'mesh-asks-often': ('timesyncd/core/timesync.c', 'state_suspects_carrier(t, raw_ns)', 'false'),
    'mesh-pair-waits': ('timesyncd/core/state.c', 'steady >= state_majority(t)', 'steady > 0'),
    'mesh-waits-for-ever': ('timesyncd/core/state.c', 'peer_just_contradicted(peer, raw_ns)',
                            'peer->contradicted_ns != 0 && raw_ns != 0'),
}

ASKED = {name: 'timesyncd/core/carrier_test' for name in MUTANTS}
