"""Mutants of the rules that let many batches share one transaction."""

MUTANTS = {
    'data-before-commit': ('storaged/store/state.c',
                           'packs_flush(state->packs); enum rfs_err err = commit_txn',
                           'enum rfs_err err = commit_txn'),
    'undone-is-not-applied': ('storaged/store/state.c',
                              '\tstate->applied = state->committed;\n}', '}'),
    'memory-gap-ends-at-record': ('storaged/store/writeback.c',
                                  'before->gap_known && record->gap_known',
                                  'true'),
    'memory-gap-is-learned': ('storaged/store/writeback.c',
                              'if (!next || compare(&next->name, &name) > 0)',
                              'if (!next)'),
    'memory-deletes-below': ('storaged/store/writeback.c',
                             'err = w->below->del(w->txn, record->name.key);',
                             'err = RFS_ERR_OK;'),
    'memory-guess-may-be-stored': ('storaged/store/writeback.c',
                                   '= !before->gap_known;', '= false;'),
    'memory-forgets-on-abort': ('storaged/store/lmdbkv.c',
                                '\twriteback_forget(env->memory);\n'
                                '\tdrop_cursors(&env->write);',
                                '\tdrop_cursors(&env->write);'),
    'failed-is-not-committed': ('storaged/store/lmdbkv.c',
                                'if (!kv->failed) kv->failed = writeback_flush',
                                'kv->failed = writeback_flush'),
}

ASKED = {
    'data-before-commit': 'storaged/store/powercut_test',
    'undone-is-not-applied': 'storaged/store/state_test',
    'memory-gap-ends-at-record': 'storaged/store/writeback_test',
    'memory-gap-is-learned': 'storaged/store/writeback_test',
    'memory-deletes-below': 'storaged/store/writeback_test',
    'memory-guess-may-be-stored': 'storaged/store/writeback_test',
    'memory-forgets-on-abort': 'storaged/store/lmdbkv_test',
    'failed-is-not-committed': 'storaged/store/lmdbkv_test',
}
