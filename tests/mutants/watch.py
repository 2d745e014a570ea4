"""Change notification: rules W1, W2 and W4."""

JOURNAL = {
    'watch-gap': ('storaged/core/journal.c',
                  'index > journal->index || position', 'position'),
    'watch-twice': ('storaged/core/journal.c', 'journal->end = end;', ''),
    'watch-damage': ('storaged/store/journalfile.c',
                     'block->crc == crc_of(block);', 'true;'),
}
SIGHT = {
    'watch-moved-tree': ('storaged/core/nameindex.c',
                         'want_tree(index, r->ino);', '(void)index;'),
    'watch-readable': ('storaged/core/sight.c',
                       'RIGHTS_READ | RIGHTS_SEARCH;', 'RIGHTS_SEARCH;'),
    'watch-reachable': ('storaged/core/sight.c',
                        'return was_reachable(sight, position);',
                        'return was_reachable(sight, position) || true;'),
    'watch-old-rights': ('storaged/core/content.c',
                         'notes_rights(a, inode);', '(void)a;'),
}
CLUSTER = {
    'watch-other-cluster': ('storaged/watches.c',
                            'cluster != 0 && cluster != watches->cluster)',
                            'false)'),
    'watch-unnamed-cluster': ('storaged/watches.c',
                              'COMMAND_VERSION_SECRET)) return RFS_ERR_BUSY;',
                              'COMMAND_VERSION_SECRET)) return RFS_ERR_OK;'),
}

MUTANTS = JOURNAL | SIGHT | CLUSTER
ASKED = (dict.fromkeys(JOURNAL, 'storaged/journal_test')
         | dict.fromkeys(SIGHT, 'storaged/sight_test')
         | dict.fromkeys(CLUSTER, 'storaged/watches_test'))
