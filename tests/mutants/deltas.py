"""Rules of checkpoints that hold only changed records."""

DELTAS = 'storaged/disk/deltas.c'
FILE = 'storaged/disk/changefile.c'
CHECKPOINT = 'storaged/log/checkpoint.c'

MUTANTS = {
    'deltas-frames-are-not-synced': (DELTAS, 'fdatasync(sync->frames_fd) != 0', 'false'),
    'deltas-name-is-not-synced': (DELTAS, 'has_new_name && fsync', 'has_new_name && false && fsync'),
    'deltas-failed-sync-is-believed': (
        DELTAS, 'deltas->is_in_doubt = sync->err != RFS_ERR_OK;', 'deltas->is_in_doubt = false;'),
    'deltas-found-frames-are-believed': (DELTAS, 'deltas->is_in_doubt = true;', ''),
    'deltas-found-note-is-believed': (DELTAS, 'changefile_save_note(fd, &note, &deltas->copy)', 'RFS_ERR_OK'),
    'deltas-note-is-not-synced': (FILE, 'fdatasync(fd) != 0', 'false'),
    'deltas-without-packs': (CHECKPOINT, 'sync->packs_err == RFS_ERR_OK &&', ''),
    'deltas-frame-is-not-verified': (FILE, 'crc != frame_crc(head, frame->records)', 'crc == 0'),
    'deltas-delete-is-not-recorded': ('storaged/disk/lmdbkv.c', 'changeset_delete(t->env->changed, key)', '(void)0'),
    'deltas-difference-keeps-records': ('storaged/disk/migrate.c', 'changeset_delete(set, base->key)', '(void)0'),
    'deltas-old-meta-is-noted': (DELTAS, '|| !has_other_meta(note)', '|| true'),
    'deltas-reader-lacks-chunks': (CHECKPOINT, 'MAX(index, cp->released_index)', 'index'),
    'd18-one-answer-is-enough': ('storaged/data/chunk_poll.c',
                                 'members_hold(poll->members, set) : members_decide(poll->members, set)',
                                 'set != 0 : set != 0'),
    'd18-later-chunk-is-freed': (
        'storaged/data/chunk_gc.c', '&& was_issued(kv, chunk)', '&& (was_issued(kv, chunk) | 1)'),
}

ASKED = {name: 'storaged/disk/powercut_test' for name in MUTANTS}
ASKED.update({
    'deltas-frame-is-not-verified': 'storaged/disk/deltas_test',
    'deltas-delete-is-not-recorded': 'storaged/disk/deltas_test',
    'deltas-difference-keeps-records': 'storaged/disk/deltas_test',
    'deltas-old-meta-is-noted': 'storaged/disk/deltas_test',
    'deltas-reader-lacks-chunks': 'storaged/log/checkpoint_test',
    'd18-one-answer-is-enough': 'storaged/data/chunk_poll_test',
    'd18-later-chunk-is-freed': 'storaged/data/chunk_poll_test',
})
