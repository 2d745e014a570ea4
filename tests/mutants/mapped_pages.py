"""Mapped pages: their merges, their condition in the cluster, and the mark of a loss (Q11 to Q14)."""

BASES = 'client/mount/file/page_bases.c'
CONTENT = 'storaged/core/tree/content.c'

BY_TEST = {
    'client/mount/file/page_bases_test': {
        'mapped-whole-page': (BASES, 'if (page.data[i] == twin[i])', 'if (false)'),
        'mapped-same-byte': (BASES, 'content[i] == twin[i] || content[i] == page.data[i]', 'true'),
        'mapped-bypass-fails': (BASES, 'is_clean || must_win ?', 'is_clean ?'),
        'mapped-bypass-everywhere': (BASES, 'offset < bases->bypass_end &&', 'bases->bypass_end > 0 ||'),
        'mapped-any-sum': (BASES, '&& base->sum == sum_of(page)', '&& sum_of(page) != 0'),
        'mapped-merged-is-new': (BASES, 'outcome == PAGE_REPLACED && now != NULL', 'now != NULL'),
        'mapped-unsure': (BASES, 'is_unknown && !bases->has_other_writer', 'is_unknown'),
        'mapped-forgets-version': (BASES, 'version = *bases->saved_version;', 'version = 0;'),
        'mapped-blames-itself': (BASES, 'bases->has_delegated ? 0 : bases->alone.last', 'bases->alone.last'),
        'mapped-span': (BASES, 'previous == 0 || previous > alone->last', 'previous == 0'),
        'mapped-read-in-drop': (BASES, 'bases->cached.count == cached.count', 'cached.count > 0'),
    },
    'client/mount/file/write_queue_test': {
        'mapped-unconditional': ('client/lib/data.c', 'write->is_mapped, write->base_version);', 'write->is_mapped, 0);'),
        'mapped-unmerged': ('client/mount/file/write_merge.c', 'version != 0 && version >= alone.first',
                            'version != 0'),
        'mapped-loss-unsaid': ('client/mount/file/write_queue.c', 'write->is_mapped && !write->marks_loss &&',
                               'write->marks_loss &&'),
    },
    'storaged/core/tree/content_test': {
        'mapped-any-series': (CONTENT, 'inode->series == apply_series(a)', 'inode->series != 0'),
        'mapped-series-stays': ('storaged/core/apply.c', 'inode->series = apply_series(a);',
                                'inode->series |= apply_series(a);'),
        'mapped-loss-unmarked': (CONTENT, 'inode.traits |= INODE_HAS_LOSS;', '(void)0;'),
        'mapped-loss-without-holes': (CONTENT, ' && may_have_holes(&inode))', ' && (may_have_holes(&inode) || true))'),
        'mapped-loss-resized': (CONTENT, 'if (size_bytes == inode->size_bytes)', 'if (size_bytes > 0)'),
        'mapped-loss-for-ever': (CONTENT, 'if (size_bytes == inode->size_bytes)', 'if (false)'),
        'mapped-loss-copied': (CONTENT, 'range.data_bytes < range.length', 'false'),
    },
}

MUTANTS = {name: mutant for mutants in BY_TEST.values() for name, mutant in mutants.items()}
ASKED = {name: test for test, mutants in BY_TEST.items() for name in mutants}
