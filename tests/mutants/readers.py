"""Reader leases (docs/internals/CONSENSUS.md, L1 to L5): each rule taken out of
raftd/core, and the simulator must notice."""

MUTANTS = {
    'l1-ends-later': ('raftd/core/readers.c',
                      'remaining_ns = m->read_index_reply.remaining_ns;',
                      'remaining_ns = 3 * m->read_index_reply.remaining_ns;'),
    'l1-from-the-answer': ('raftd/core/readers.c',
                           'lease_granted_until(&raft->clock, '
                           'm->read_index_reply.raw_ns,',
                           'lease_granted_until(&raft->clock, '
                           'raft->now.raw_ns,'),
    'l1-any-session': ('raftd/core/readers.c',
                       'm->read_index_reply.session != reader->session ||',
                       ''),
    'l2': ('raftd/core/readers.c', 'return least;', 'return reached;'),
    'l2-any-session': ('raftd/core/readers.c',
                       'if (p->reader.session == session && '
                       'p->reader.received_index < index)',
                       'if (p->reader.received_index < index)'),
    'l2-two-sessions': ('raftd/core/readers.c',
                        'if (reader->until_raw_ns >= raft->now.raw_ns) '
                        'return; reader->session',
                        'reader->session'),
    'l3': ('raftd/core/raft.c',
           'log_last_index(&raft->log) : raft->verified_index;',
           'log_last_index(&raft->log) : raft->durable_index < '
           'raft->verified_index ? raft->durable_index : '
           'raft->verified_index;'),
    'l4-lacks-entries': ('raftd/core/readers.c',
                         'raft->verified_index < reader->from_index ||', ''),
    'l4-disturbed-clock': ('raftd/core/raft.c',
                           'lease_clock_forget(&raft->clock); '
                           'readers_begin_session(raft);',
                           'lease_clock_forget(&raft->clock);'),
    'l5': ('raftd/core/replicate.c',
           'return readers_are_gone(raft, term);', 'return true;'),
    'l5-vote-before-election': (
        'raftd/core/readers.c',
        'if ((m->type == RAFT_MSG_VOTE && m->vote.pre) || '
        '(m->type == RAFT_MSG_VOTE_REPLY && m->vote_reply.pre)) return;', ''),
}

ASKED = {
    'l1-from-the-answer': ['--scenario', 'rates'],
    'l1-any-session': 'raftd/readers_test',
    'l2-any-session': 'raftd/readers_test',
    'l2-two-sessions': 'raftd/readers_test',
    'l4-lacks-entries': 'raftd/readers_test',
    'l4-disturbed-clock': ['--scenario', 'clocks'],
    'l5-vote-before-election': 'raft_test',
}
