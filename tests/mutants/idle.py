"""Idle nodes and rests (docs/internals/CONSENSUS.md, U-8 and U-9)."""

IDLE = 'raftd/core/idle.c'
WAKE = 'raftd/core/idle_wake.c'

MUTANTS = {
    'idle-client-waits': (WAKE, 'if (idle_rest_ns(raft) > 0) end_rest',
                          'if (idle_rest_ns(raft) < 0) end_rest'),
    'idle-others-rest-on': (WAKE, 'else if (message->from != raft->leader) '
                            'idle_end(raft);', ''),
    'idle-leader-not-told': (WAKE, 'if (raft->idle.told) append_accept(raft);',
                             ''),
    'idle-rest-is-silence': (IDLE,
                             'detector_excuse(&raft->detector, rest_ns);', ''),
    'idle-peers-are-silent': (IDLE, 'peer->heard_raw_ns = until_ns;', ''),
    'idle-rest-unanswered': (IDLE, 'IDLE_DOZING && all_have_answered(raft)',
                             'IDLE_DOZING'),
    'idle-learner-waits': (IDLE, '|| members_change(raft)', ''),
    'idle-all-lazy': ('raftd/core/replicate.c', 'return p->idle && ',
                      'return '),
}

ASKED = dict.fromkeys(MUTANTS, 'raftd/idle_test')
