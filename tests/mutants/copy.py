"""Mutants of copies that share chunks, moved ranges, and files without names."""

MODEL = 'storaged/core/model_test'

MUTANTS = {
    'copy-refs': ('storaged/core/record/chunkmap.c',
                  'chunk_ref(a, found[i].chunk);', '(void)found;'),
    'copy-overlap': ('storaged/core/tree/content.c',
                     'if (overlaps(command, bytes)) return RFS_ERR_INVALID;',
                     '(void)overlaps;'),
    'move-splits': ('storaged/core/record/chunkmap.c',
                    'extent_cut(a, inode->map, &extent, from, from);', ';'),
    'unnamed-once': ('storaged/core/session/orphans.c',
                     'inode->traits &= ~(uint64_t)INODE_IS_UNNAMED;', ''),
    'accessed-version': ('storaged/core/tree/content.c',
                         'inode.version != version ||', ''),
}

ASKED = {name: MODEL for name in MUTANTS}
ASKED['unnamed-once'] = 'storaged/core/tree/namespace_test'
ASKED['accessed-version'] = 'storaged/core/tree/content_test'
