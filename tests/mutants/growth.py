"""Rule D8, for a log that grows with the checkpoints."""

LOG = 'raftd/core/log.c'
DUE = 'raftd/compaction.c'
CHECKPOINT = 'storaged/log/checkpoint.c'

MUTANTS = {
    'grow-block-in-use': (LOG, 'MAX(block->start, log->head) < end', 'block->start >= log->head && block->start < end'),
    'grow-block-cut': (LOG, 'uint64_t end = log->tail;', 'uint64_t end = UINT64_MAX;'),
    'grow-few-blocks': (LOG, '2 * howmany(', 'howmany('),
    'grow-slide-cut': (LOG, 'log->slid = MIN(log->slid, log->count);', ''),
    'grow-slide-compacted': (LOG, 'log->first_slot = 0; log->slid = 0; log_trim_blocks(log);',
                             'log->first_slot = 0; log_trim_blocks(log);'),
    'grow-slide-end': (LOG, 'at_end ? log->count : SLIDE_ENTRIES', 'at_end * 0 + SLIDE_ENTRIES'),
    'grow-without-room': (DUE, '== RFS_ERR_OK) compaction->share_bytes', '!= RFS_ERR_IO) compaction->share_bytes'),
    'grow-past-option': (DUE, 'config->raft.log_bytes_max > 0 ||', ''),
}

ASKED = {name: {LOG: 'raftd/log_test', DUE: 'raftd/compaction_test', CHECKPOINT: 'storaged/log/checkpoint_test'}[file]
         for name, (file, _, _) in MUTANTS.items()}
