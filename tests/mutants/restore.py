"""Rules of a restore into directories that are in use."""

TREE = 'client/cli/backup/restore_tree.c'

MUTANTS = {
    'restore-planted-in-own': (TREE, 'return parent->entry->attr.uid != dir->entry->attr.uid;', 'return false;'),
    'restore-planted-in-open': (TREE, 'return (parent->present_mode & (S_IWGRP | S_IWOTH)) != 0;', 'return false;'),
}

ASKED = {name: 'client/cli/backup/restore_tree_test' for name in MUTANTS}
