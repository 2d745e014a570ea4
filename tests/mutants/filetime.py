"""Mutants of the rules by which file time follows the wall clocks."""

VOTE = 'storaged/core/wallvote.c'

MUTANTS = {
    'filetime-majority': (VOTE, 'voter_count / 2 + 1', '1'),
    'filetime-all': (VOTE, 'allowed_by(votes, count, voter_count);',
                     'allowed_by(votes, count, count);'),
    'filetime-restart': (VOTE, '!wallvote_any_set_back(votes, count)',
                         '!wallvote_any_set_back(votes, 0)'),
    'filetime-epoch': ('storaged/core/entrytime.c',
                       'a->command->target != a->meta.epoch)\n\t\treturn RFS_ERR_STALE;\n\tfiletime_aim',
                       'false)\n\t\treturn RFS_ERR_STALE;\n\tfiletime_aim'),
}

ASKED = {name: 'storaged/wallvote_test' for name in MUTANTS}
