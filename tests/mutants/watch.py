"""Change notification: rules W1, W2 and W4."""

JOURNAL = {
    'watch-gap': ('storaged/core/journal/journal.c',
                  'index > journal->index || position', 'position'),
    'watch-twice': ('storaged/core/journal/journal.c', 'journal->end = end;', ''),
    'watch-damage': ('storaged/disk/journalfile.c',
                     'block->crc == crc_of(block);', 'true;'),
}
SIGHT = {
    'watch-moved-tree': ('storaged/core/journal/nameindex.c',
                         'want_tree(index, r->ino);', '(void)index;'),
    'watch-readable': ('storaged/core/journal/journal_filter.c',
                       'PERMISSIONS_READ | PERMISSIONS_SEARCH;', 'PERMISSIONS_SEARCH;'),
    'watch-reachable': ('storaged/core/journal/journal_filter.c',
                        'return was_reachable(sight, position);',
                        'return was_reachable(sight, position) || true;'),
    'watch-old-rights': ('storaged/core/tree/content.c',
                         'journal_write_rights(a, inode);', '(void)a;'),
}
CLUSTER = {
    'watch-other-cluster': ('storaged/notify/watches.c',
                            'cluster != 0 && cluster != cluster_of(watches, request))',
                            'false)'),
    'watch-unnamed-cluster': ('storaged/notify/watches.c',
                              'can_sign(deps->ticketing)) return RFS_ERR_BUSY;',
                              'can_sign(deps->ticketing)) return RFS_ERR_OK;'),
}

MUTANTS = JOURNAL | SIGHT | CLUSTER
ASKED = (dict.fromkeys(JOURNAL, 'storaged/core/journal/journal_test')
         | dict.fromkeys(SIGHT, 'storaged/core/journal/journal_filter_test')
         | dict.fromkeys(CLUSTER, 'storaged/notify/watches_test'))
