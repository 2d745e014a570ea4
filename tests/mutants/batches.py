"""Mutants of the rules that let many batches share one transaction."""

MUTANTS = {
    'data-before-commit': ('storaged/disk/state.c',
                           'packs_flush(state->packs); enum rfs_err err = commit_txn',
                           'enum rfs_err err = commit_txn'),
    'undone-is-not-applied': ('storaged/disk/state.c',
                              '\tstate->applied = state->committed;\n}', '}'),
    'memory-gap-ends-at-record': ('storaged/disk/writeback.c',
                                  'before->gap_known && record->gap_known',
                                  'true'),
    'memory-gap-is-learned': ('storaged/disk/writeback.c',
                              'if (!next || compare(&next->name, &name) > 0)',
                              'if (!next)'),
    'memory-deletes-below': ('storaged/disk/writeback.c',
                             'err = w->below->del(w->txn, record->name.key);',
                             'err = RFS_ERR_OK;'),
    'memory-guess-may-be-stored': ('storaged/disk/writeback.c',
                                   '= !before->gap_known;', '= false;'),
    'memory-forgets-on-abort': ('storaged/disk/lmdbkv.c',
                                '\twriteback_forget(env->memory);\n'
                                '\tdrop_cursors(&env->write);',
                                '\tdrop_cursors(&env->write);'),
    'failed-is-not-committed': ('storaged/disk/lmdbkv.c',
                                'if (!kv->failed) kv->failed = writeback_flush',
                                'kv->failed = writeback_flush'),
}

ASKED = {
    'data-before-commit': 'storaged/disk/powercut_test',
    'undone-is-not-applied': 'storaged/disk/state_test',
    'memory-gap-ends-at-record': 'storaged/disk/writeback_test',
    'memory-gap-is-learned': 'storaged/disk/writeback_test',
    'memory-deletes-below': 'storaged/disk/writeback_test',
    'memory-guess-may-be-stored': 'storaged/disk/writeback_test',
    'memory-forgets-on-abort': 'storaged/disk/lmdbkv_test',
    'failed-is-not-committed': 'storaged/disk/lmdbkv_test',
}
