"""Rules M1 to M5: what a mount, and its kernel, may keep and answer again."""

MUTANTS = {
    # The node's right to answer, and what its marks cover.
    'cache-lease': ('client/mount/cache/nodepages.c',
                    'if (!lease_check(set->cons, set->clock, &lease)) { vmclock_retry(); '
                    'return false; } if (must_renew(pages, &lease)) return false;',
                    'if (!lease_check(set->cons, set->clock, &lease)) '
                    'return true;'),
    'cache-complete': ('shm/coherence.c',
                       'SEQLOCK_GET(page->complete) >= index;', 'true;'),
    'cache-term': ('shm/coherence.c',
                   'return SEQLOCK_GET(page->term) == term &&', 'return'),
    'cache-begin': ('shm/coherence.c',
                    '&& SEQLOCK_GET(page->begin) <= since;', ';'),
    # The order of M2: a proof from an earlier request.
    'cache-order': ('client/mount/cache/cache.c',
                    'if (!nodepages_begin(&cache->pages, &stripe)) return false;',
                    'static bool proved; if (!nodepages_begin(&cache->pages, '
                    '&stripe)) return proved; proved = true;'),
    # What an answer rests on.
    'cache-name': ('client/mount/cache/cache.c',
                   'rests[2] = {{.ino = parent, .hash = key.hash}};',
                   'rests[2] = {{.ino = parent, .hash = 0}};'),
    'cache-unnamed': ('client/mount/cache/cache.c', '&& from->nlink > 0', ''),
    'cache-empty': ('client/mount/cache/cache.c', '&& from->size == 0', ''),
    'cache-moved': ('client/mount/cache/cache.c', '&& answer->attr.nlink == 1', ''),
    'cache-counted': ('client/mount/cache/cache.c', 'cache_count_change(cache);', ''),
    # Which marks there are.
    'cache-mark-inode': ('storaged/core/coherence/invalidation.c',
                         'marks->mark(marks->ctx, treehash_inode('
                         'effects->changed[i]), marks->index);', ';'),
    'cache-mark-received': ('storaged/core/coherence/invalidation.c',
                            'return conflicts_each(marks->limbo, mark, marks);',
                            'return true;'),
    'cache-mark-between': ('storaged/core/coherence/invalidation.c',
                           'if (marks->index < index) marks->index = index;',
                           'marks->index = index;'),
    'cache-mark-name': ('storaged/core/record/dirent.c',
                        'apply_renamed(a, parent, name); kv_del',
                        'kv_del'),
    # The inode table.
    'inodes-counted': ('client/mount/cache/inodes.c', 'entry->lookups++;',
                       'entry->lookups = 1;'),
    'inodes-own-entry': ('client/mount/cache/inodes.c', 'entry->ino = ino;',
                         'entry->ino = ino % 4096;'),
    # The kernel's pages.
    'pages-setattr': ('client/mount/cache/page_cache.c', 'known->unnoticed = true;',
                      'known->unnoticed = false;'),
    'pages-same-time': ('client/mount/cache/page_cache.c',
                        '|= attr->version != known->told_version;', '|= false;'),
    'pages-overtaken': ('client/mount/cache/page_cache.c',
                        'attr->version < known->told_version', 'false'),
    'pages-opener': ('client/mount/cache/page_cache.c', 'entry->pages.opener == description',
                     'description != 0'),
    'pages-second-look': ('client/mount/cache/page_cache.c',
                          'known->due_version > seen_index &&',
                          'known->due_version <= seen_index ||'),
    'pages-grown': ('client/mount/cache/page_cache.c', 'return PAGE_CACHE_GROWN;',
                    'return PAGE_CACHE_RIGHT;'),
    'pages-cut': ('client/mount/cache/page_cache.c', 'known->cut_version = version;',
                  '(void)version;'),
    'pages-read-ahead': ('client/mount/cache/page_cache.c', 'return !refuses;', 'return true;'),
    'pages-shrinking': ('client/mount/cache/page_cache.c', 'if (lowers && compared)', 'if (false)'),
    'pages-append': ('client/mount/cache/page_cache.c', 'return is_announced;',
                     'return false;'),
    'pages-hold-readers': ('client/mount/cache/page_cache.c',
                           'is_doubtful ? known->append_until_raw_ns : 0;', '0;'),
    'pages-meet-reader': ('client/mount/cache/page_cache.c', 'if (meets_reader)',
                          'if (meets_reader && is_alone)'),
    'pages-direct-tail': ('client/mount/cache/page_cache.c',
                          'write->is_append && !has_tail(&known)', 'write->is_append'),
    'pages-direct-offset': ('client/mount/cache/page_cache.c',
                            'write->is_append && !has_tail(&known)', '!has_tail(&known)'),
    'pages-tail': ('client/mount/cache/page_cache.c', 'write->is_append && has_tail(known)',
                   'false'),
}

ASKED = {name: f"client/mount/cache/{name.split('-')[0].replace('pages', 'page_cache')}_test"
         for name in MUTANTS}
ASKED['cache-begin'] = 'shm/coherence_test'
ASKED['cache-mark-inode'] = 'storaged/core/coherence/invalidation_test'
ASKED['cache-mark-received'] = 'storaged/core/coherence/invalidation_test'
ASKED['cache-mark-between'] = 'storaged/core/coherence/invalidation_test'
ASKED['cache-mark-name'] = 'storaged/core/coherence/invalidation_test'
