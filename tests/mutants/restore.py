"""Rules of a restore into directories that are in use, and rule B15: who can reach what is recovered."""

TREE = 'client/cli/backup/restore_tree.c'

MUTANTS = {
    'restore-planted-in-own': (TREE, 'return parent->entry->attr.uid != dir->entry->attr.uid;', 'return false;'),
    'restore-planted-in-open': (TREE, 'return (parent->present_mode & (S_IWGRP | S_IWOTH)) != 0;', 'return false;'),
}

ASKED = {name: 'client/cli/backup/restore_tree_test' for name in MUTANTS}

REACH = 'common/reach.c'
OF_REACH = {
    'reach-named-users': (REACH, 'if (entry.tag == TAG_USER && gains(move, search, entry.id))', 'if (false)'),
    'reach-owner-shut-out': (REACH, '(is_trusted(move, uid) && can_pass(uid, search->failed)))',
                             'is_trusted(move, uid))'),
    'reach-inherited-group': (REACH, 'if (proves_group(demand->gate))', 'if (proves_group(demand->gate) || true)'),
}
MUTANTS.update(OF_REACH)
ASKED.update({name: 'common/reach_test' for name in OF_REACH})
