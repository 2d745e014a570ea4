"""Rules of storaged's shell. The simulator's scenario `files` must notice their removal."""

MUTANTS = {
    # A read joins a request for a read index that was already sent.
    'barrier-joins': ('storaged/log/read_barrier.c',
                      'return; DL_APPEND(barrier->unasked, waiter); ask(barrier);',
                      'return; if (barrier->asking) { DL_APPEND(barrier->asking->waiters, waiter); return; } '
                      'DL_APPEND(barrier->unasked, waiter); ask(barrier);'),
    # Chunks are deleted before a checkpoint covers the entry that freed them.
    'gc-early': ('storaged/data/chunk_gc.c', 'freed->index > gc->durable_index)', 'false)'),
    'upload-any-hash': ('storaged/data/upload.c',
                        '&& memcmp(copy->sha256, piece->head.sha256, HASH_BYTES) == 0', ''),
    'submit-denies': ('storaged/log/submit.c', '? RFS_ERR_UNKNOWN : RFS_ERR_NO_QUORUM',
                      '? RFS_ERR_NO_QUORUM : RFS_ERR_NO_QUORUM'),
    'submit-any-term': ('storaged/log/submit.c', 'sub->index == index && sub->term == term',
                        'sub->index == index'),
    # Chunks that arrive after their deletion.
    'gc-late-file': ('storaged/data/putqueue.c',
                     'chunk_gc_stored(queue->deps.chunk_gc, put->chunk.id);', ''),
    'gc-late-staged': ('storaged/data/staging.c', 'chunk_gc_stored(deps->chunk_gc, id);', ''),
    'gc-late-behind': ('storaged/data/chunk_gc.c', '&& was_issued(kv, chunk)', ''),
    'fetch-any-hash': ('storaged/data/fetch.c', 'if (job->checked == RFS_ERR_OK) {', 'if (true) {'),
    'backfill-none': ('storaged/data/backfill.c', 'found == FOUND_WRONG || found == FOUND_NONE', 'false'),
    'relocate-past-offset': ('storaged/core/compaction/relocate.c', 'source.at + skipped;',
                             'version->until_ns == VERSION_PRESENT ? source.at + skipped : 0;'),
    'past-is-present': ('storaged/core/snapshot/past.c', '*kv = past_enter(past, present, &meta);', ''),
    'read-id-reused': ('raftd/storage.c', 'storage->next_read >>= 1;', 'storage->next_read = 0;'),
}

UNIT_TESTS = {
    'gc-late-file': 'storaged/data/putqueue_test',
    'gc-late-staged': 'storaged/data/putqueue_test',
    'gc-late-behind': 'storaged/data/chunk_gc_test',
    'read-id-reused': 'raftd/storage_test',
}
ASKED = {name: UNIT_TESTS.get(name, ['--scenario', 'files']) for name in MUTANTS}
