"""Rules E7 and E8: nodes that went back, and voters that make no progress."""

MUTANTS = {
    'e7-short-log': ('raftd/core/going_back.c', 'p->match_index = 0;', ''),
    'e7-late-refusal': ('raftd/core/going_back.c', '|| reply->append_reply.round <= p->match_round', ''),
    'e7-terms-only': ('raftd/core/going_back.c', 'a->stamp.ts_ns != 0 && b->stamp.ts_ns != 0;', 'false;'),
    'e7-inside-snapshot': ('raftd/core/going_back.c', 'return first->term > second->term ||',
                           'return false &&'),
    'e7-state-unproven': ('raftd/storage.c', 'if (attach->applied_term != 0)', 'if (false)'),
    'e8-applies': ('raftd/lag.c', 'follow_log(lag, &lag->applied, facts->applied_index,',
                   'follow_log(lag, &lag->applied, view->commit_index,'),
    'e8-receives': ('raftd/lag.c', 'follow_log(lag, gauge, peer->match_index,',
                    'follow_log(lag, gauge, view->commit_index,'),
    'e8-reads': ('raftd/lag.c', 'view->leader == RAFT_NOBODY || facts->in_doubt',
                 'view->term == 0 || facts->in_doubt'),
}

OTHERWISE = {
    'e7-late-refusal': ['--scenario', 'hostile'],
    'e7-terms-only': 'raftd/story_test',
    'e7-inside-snapshot': 'raftd/story_test',
    'e7-state-unproven': 'raftd/storage_test',
}
ASKED = {name: OTHERWISE.get(name, ['--scenario', 'images']) for name in MUTANTS}
