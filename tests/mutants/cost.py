"""Mutants of the rules that bound what one log entry and one batch cost."""

MUTANTS = {
    'batch-by-time': ('storaged/log/applier.c',
                      '|| now_ns - applier->batch_raw_ns >= BATCH_NS', ''),
    'rename-limit': ('storaged/core/tree/rename.c',
                     'limited ? RENAME_LEVELS_MAX : a->meta.inode_count',
                     'a->meta.inode_count'),
    'rename-logged-before': ('storaged/core/tree/rename.c',
                             'bool limited = a->command->depth_limited;',
                             'bool limited = true;'),
    'rename-loop-of-parent': ('storaged/core/tree/rename.c',
                              'return parent->ino == side->inode.ino ? '
                              'RFS_ERR_INVALID : RFS_ERR_OK;',
                              'return RFS_ERR_OK;'),
    'long-entry-beats': ('storaged/disk/lmdbkv.c', 'env->busy(env->busy_ctx);', ';'),
}

ASKED = {name: 'storaged/core/tree/rename_test' for name in MUTANTS}
ASKED['batch-by-time'] = 'storaged/log/applier_test'
ASKED['rename-loop-of-parent'] = 'storaged/core/model_test'
ASKED['long-entry-beats'] = 'storaged/disk/state_test'
