"""Rules of founding, and of a cluster that begins anew (raftd/core)."""

MUTANTS = {
    # An empty disk gives no vote, and a lost one never does again.
    'founding-fresh-votes': ('raftd/core/founding.c',
                             'return raft->founding.state.phase == '
                             'RAFT_FOUNDED ||', 'return true ||'),
    'founding-not-all-heard': ('raftd/core/founding.c',
                               '!is_settled(&raft->founding, '
                               '&raft->founding.answers[i])) return false; '
                               'return true;',
                               '!is_settled(&raft->founding, '
                               '&raft->founding.answers[i]) && i > 1) '
                               'return false; return true;'),
    'founding-lost-disk-ignored': ('raftd/core/founding.c',
                                   'state->lineage == m->lineage) '
                                   'become_founded(raft); else '
                                   'shut_out(raft, m->from);',
                                   'state->lineage == m->lineage) '
                                   'become_founded(raft);'),
    'founding-lost-disk-joins': ('raftd/core/founding.c',
                                 'if (state->phase == RAFT_MARKED && '
                                 'state->lineage == m->lineage)',
                                 'if (true)'),
    # Every founder has a mark before anybody votes.
    'founding-one-phase': ('raftd/core/founding.c',
                           'return answer->heard && answer->phase == '
                           'RAFT_MARKED &&',
                           'return answer->heard ||'),
    'founding-mark-not-durable': ('raftd/core/founding.c',
                                  'raft->hard_state_changed = true; '
                                  'begin_round(raft);',
                                  'begin_round(raft);'),
    'founding-old-answers': ('raftd/core/founding.c',
                             'if (m->founding.answers != founding->round ||',
                             'if ('),
    # Founders agree on one lineage, and hear no other.
    'lineage-not-agreed': ('raftd/core/founding.c',
                           'marked > founding->state.lineage)',
                           'marked == UINT64_MAX)'),
    'lineage-unchecked': ('raftd/core/founding.c',
                          'return m->lineage == state->lineage; }',
                          'return true; }'),
    'lineage-not-taken': ('raftd/core/founding.c',
                          'state->lineage = m->lineage;', ''),
    # A rescued node stays alone for good; old nodes cannot follow it.
    'rescue-old-lineage': ('raftd/core/founding.c',
                           'phase, draw(raft) };',
                           'phase, raft->founding.state.lineage };'),
    'rescue-not-durable': ('raftd/core/founding.c',
                           'phase, draw(raft) }; '
                           'raft->hard_state_changed = true;',
                           'phase, draw(raft) };'),
    'rescue-forgotten': ('raftd/core/configure_log.c',
                         'if (configure_is_in_rescue(raft)) '
                         'reduce_to_self(raft, &raft->membership);', ''),
    'rescue-beside-a-leader': ('raftd/core/rescue.c',
                               'raft->leader == RAFT_NOBODY &&', ''),
    'rescue-only-once': ('raftd/core/rescue.c', 'raft->alone_index = 0;', ''),
}

ASKED: dict[str, object] = {
    **dict.fromkeys((
        'founding-fresh-votes founding-not-all-heard founding-lost-disk-ignored '
        'founding-lost-disk-joins founding-one-phase founding-mark-not-durable '
        'lineage-not-taken').split(), ['--scenario', 'founders']),
    **dict.fromkeys((
        'founding-old-answers lineage-not-agreed lineage-unchecked '
        'rescue-not-durable').split(), 'founding_test'),
    **dict.fromkeys((
        'rescue-old-lineage rescue-forgotten rescue-beside-a-leader '
        'rescue-only-once').split(), 'story_test'),
}
