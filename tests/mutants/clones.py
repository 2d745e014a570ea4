"""Rule V9: copies of many inodes in one entry."""

CLONE = 'storaged/core/tree/clone.c'
NAMES = 'storaged/core/tree/namespace.c'

MUTANTS = {
    'clone-root': (CLONE, 'if (a->command->user.uid != 0)', 'if (false)'),
    'clone-admit': (CLONE, 'a->meta.hold_count ?', 'false ?'),
    'clone-quota': (CLONE, 'from->range.data_bytes + from->inode.xattr_bytes', '0'),
    'clone-short': (CLONE, '|| from->range.length < size_bytes', ''),
    'clone-moment': (CLONE, 'shown_gather(&past->kv,', 'shown_gather(a->kv,'),
    'clone-work': (CLONE, 'a->clone->record_count < CLONE_RECORDS_MAX', 'true'),
    'clone-group': (NAMES, '&& !a->is_clone)', ')'),
    'clone-mtime': (NAMES, 'if (!a->is_clone) dir->mtime_ns', 'dir->mtime_ns'),
    'clone-limbo': ('storaged/core/coherence/conflicts.c',
                    'touch_clones(limbo, kv);', '(void)touch_clones;'),
}

OTHERS = {'clone-limbo': 'storaged/core/coherence/conflicts_test',
          'clone-moment': ['--scenario', 'files']}
ASKED = {name: OTHERS.get(name, 'storaged/core/tree/clone_test') for name in MUTANTS}
