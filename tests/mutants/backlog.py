"""Rules D8 and D11 to D13: the log in memory, its backlog, and a full disk."""

LOG = 'raftd/core/log.c'
DUE = 'raftd/compaction.c'
LAGGING = 'raftd/core/lagging.c'
BACKLOG = 'raftd/disk/backlog.c'
RECALL = 'raftd/disk/wal_recall.c'
NOTE = 'raftd/disk/snapfile.c'

MUTANTS = {
    'log-block-in-use': (LOG, 'MAX(block->start, log->head) < end', 'block->start >= log->head && block->start < end'),
    'log-block-cut': (LOG, 'uint64_t end = log->tail;', 'uint64_t end = UINT64_MAX;'),
    'log-few-blocks': (LOG, '2 * howmany(', 'howmany('),
    'log-slide-cut': (LOG, 'log->slid = MIN(log->slid, log->count);', ''),
    'log-slide-compacted': (LOG, 'log->first_slot = 0; log->slid = 0; log_trim_blocks(log);',
                            'log->first_slot = 0; log_trim_blocks(log);'),
    'log-slide-end': (LOG, 'at_end ? log->count : SLIDE_ENTRIES', 'at_end * 0 + SLIDE_ENTRIES'),
    'log-due-by-commit': (DUE, 'view->last_index - view', 'view->commit_index - view'),
    'log-full-uncommitted': ('raftd/core/raft_append.c', 'raft->commit_index > raft->snapshot.index &&', ''),
    'log-full-ignored': ('raftd/core/append_entries.c', 'p->full = m->append_reply.full;', ''),
    'recall-unsettled': (LAGGING, 'MAX(raft->term_first_index, progress->next_index)', 'progress->next_index'),
    'recall-past-cut': (RECALL, 'if (point->after_cut)', 'if (false)'),
    'recall-past-later-cut': (BACKLOG, 'last_index = MIN(last_index, extent->span.first_index - 1);', ''),
    'recall-before-reset': (BACKLOG, '!backlog->segments[i].span.restarts &&', ''),
    'recall-before-damage': (RECALL, 'recall->point_count = 0; cursor->lost = true;', 'cursor->lost = true;'),
    'catchup-no-claim': (LAGGING, 'lagging->active = true;', 'lagging->active = false;'),
    'catchup-claim-ignored': (BACKLOG, '|| claims_oldest(backlog, &backlog->policy.catching_up)', ''),
    'catchup-restart-unseen': ('raftd/core/replicate.c', 'if (raft->config.recalls) send', 'if (false) send'),
    'reuse-only-unneeded': (BACKLOG, '(backlog->cannot_create || !is', '(!is'),
    'reuse-uncovered': ('raftd/disk/wal.c', 'wal->last_index > compact_to)', 'compact_to == 0)'),
    'reuse-bad-copy-last': (NOTE, '(first ^ i)', '(first * 0 + i)'),
}

TESTS = {LOG: 'log', DUE: 'compaction', NOTE: 'snapfile'}
ASKED = {name: f"raftd/{TESTS.get(file, 'lagging' if '/core/' in file else 'backlog')}_test"
         for name, (file, _, _) in MUTANTS.items()}
