"""Rules M1 and M2: when a mount may answer from its cache."""

MUTANTS = {
    # The node's right to answer, and what its marks cover.
    'cache-lease': ('client/mount/nodepages.c',
                    'if (!lease_check(set->cons, set->clock, &lease) || '
                    'must_renew(pages, &lease)) return false;',
                    'if (!lease_check(set->cons, set->clock, &lease)) '
                    'return true;'),
    'cache-complete': ('shm/coherence.c',
                       'SEQLOCK_GET(page->complete) >= index;', 'true;'),
    'cache-term': ('shm/coherence.c',
                   'return SEQLOCK_GET(page->term) == term &&', 'return'),
    'cache-begin': ('shm/coherence.c',
                    '&& SEQLOCK_GET(page->begin) <= since;', ';'),
    # The order of M2: a proof from an earlier request.
    'cache-order': ('client/mount/cache.c',
                    'if (!nodepages_begin(&cache->pages, &stripe)) return false;',
                    'static bool proved; if (!nodepages_begin(&cache->pages, '
                    '&stripe)) return proved; proved = true;'),
    # What an answer rests on.
    'cache-name': ('client/mount/cache.c',
                   'struct rest rests[2] = {{.hash = key.hash}}; struct '
                   'known_attr known; uint64_t ino;',
                   'struct rest rests[2] = {{.hash = 0}}; struct known_attr '
                   'known; uint64_t ino;'),
    'cache-unnamed': ('client/mount/cache.c', '&& from->nlink > 0', ''),
    'cache-empty': ('client/mount/cache.c', '&& from->size == 0', ''),
    'cache-moved': ('client/mount/cache.c', '&& answer->attr.nlink == 1', ''),
    # Which marks there are.
    'cache-mark-inode': ('storaged/core/marks.c',
                         'marks->mark(marks->ctx, treehash_inode('
                         'effects->changed[i]), marks->index);', ';'),
    'cache-mark-received': ('storaged/core/marks.c',
                            'return limbo_each(marks->limbo, mark, marks);',
                            'return true;'),
    'cache-mark-between': ('storaged/core/marks.c',
                           'if (marks->index < index) marks->index = index;',
                           'marks->index = index;'),
    'cache-mark-name': ('storaged/core/dirent.c',
                        'apply_renamed(a, parent, name); kv_del',
                        'kv_del'),
}

ASKED = {name: 'client/cache_test' for name in MUTANTS}
ASKED['cache-begin'] = 'shm/coherence_test'
ASKED['cache-mark-inode'] = 'storaged/marks_test'
ASKED['cache-mark-received'] = 'storaged/marks_test'
ASKED['cache-mark-between'] = 'storaged/marks_test'
ASKED['cache-mark-name'] = 'storaged/marks_test'
