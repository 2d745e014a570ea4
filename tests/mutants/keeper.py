"""Mutants of the rules by which open files outlive their last name."""

KEEPERS = 'storaged/core/session/orphan_acks_test'

MUTANTS = {
    'orphan-unsettled': ('storaged/core/session/orphans.c',
                         'orphan_acks_have_settled(a->kv, a->index)', 'true'),
    'orphan-release': ('storaged/core/session/orphans.c',
                       '|| is_unsettled(a->kv, ino)', ''),
    'orphan-pinned': ('storaged/core/session/orphans.c',
                      'if (inode.pins > 0) { mark_settled', 'if (false) { '
                      'mark_settled'),
    'settle-future': ('storaged/core/session/orphan_acks.c',
                      'if (target >= a->index) return RFS_ERR_INVALID;', ''),
    'settle-back': ('storaged/core/session/orphan_acks.c',
                    'if (target <= index) return RFS_ERR_OK;', ''),
    'settle-order': ('storaged/core/session/orphan_acks.c',
                     'settled >= index;', 'settled + 1 >= index;'),
    'keeper-ends': ('storaged/core/session/sessions.c',
                    'orphan_acks_remove(a, session);', ''),
    'limbo-settle': ('storaged/core/coherence/conflicts.c',
                     'case COMMAND_SETTLE: limbo->ends = true;',
                     'limbo->ends = true; return; case COMMAND_SETTLE:'),
    'limbo-reap': ('storaged/core/coherence/conflicts.c',
                   'limbo->ends = orphans_can_reap(kv);',
                   'limbo->ends = false;'),
}

ASKED = {name: KEEPERS for name in MUTANTS}
ASKED['limbo-settle'] = ASKED['limbo-reap'] = 'storaged/core/coherence/conflicts_test'
