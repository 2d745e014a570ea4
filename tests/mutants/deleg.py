"""Rules H1 to H16 in the simulator's scenario delegations."""

CORE = 'client/mount/core/'

MUTANTS = {
    # H1: another client's access recalls the hold, and no second one is granted.
    'deleg-change-passes': ('storaged/core/session/delegations.c',
                            'if (held) return RFS_ERR_HELD;',
                            ''),
    'deleg-read-passes': ('storaged/request/recalls.c',
                          'return ino != 0;', 'return false;'),
    'deleg-granted-twice': ('storaged/core/session/hold_dirs.c',
                            'is_locked = is_taken(a, takings);', 'is_locked = false;'),
    # H15: a directory counts as taken ahead only if the cluster says so.
    'deleg-ahead-unasked': ('storaged/server/read.c', '&& hold_dirs_has(kv, hold, inode)', ''),
    # H16: a read without the barrier.
    'deleg-quick-behind': ('storaged/core/session/hold_dirs.c',
                           'meta.applied_index < reader->known_index ||', ''),
    'deleg-quick-named': ('storaged/core/session/hold_dirs.c',
                          'delegations_have(kv, hold, named.ino)', 'true'),
    'deleg-quick-listed': ('storaged/core/session/hold_dirs.c', '&& query->with_attr', '&& false'),
    'deleg-quick-late': (CORE + 'deleg_core.c', '&& deleg_core_has_lease(core, now);', ';'),
    # X8: a holder uses its numbers in rising order.
    'deleg-numbers-fall': (CORE + 'deleg_core_acquire.c', 'reply->value < core->end_ino', 'false'),
    # K16: a walk leaves no record of a writer.
    'deleg-walk-awaits': ('storaged/core/session/hold_dirs.c',
                          'leases_let_pass(a, takings.runs, takings.count);', '(void)0;'),
    # H3: a part that is being sent does not change.
    'deleg-merge-sent': (CORE + 'outbox.c', '|| batch->closed ||', '||'),
    # H2: the tree has every change of the directory.
    'deleg-acquire-early': (CORE + 'deleg_core_acquire.c',
                            '|| core->outside_count > 0', ''),
    'deleg-change-overtakes': (CORE + 'deleg_core_ops.c',
                               '|| core->acquirer_count > 0)', ')'),
    'deleg-log-full': (CORE + 'deleg_core_flush.c', 'case RFS_ERR_NOSPC:', ''),
    # H3: changes reach the cluster in order, and all of them.
    'deleg-barrier-change': (CORE + 'deleg_core.c',
                             'mutation || request->ino == 0', 'request->ino == 0'),
    'deleg-sync-early': (CORE + 'deleg_core_flush.c',
                         'core->committed = MAX(core->committed, change);',
                         'core->committed = MAX(core->change, change);'),
    'deleg-end-early': (CORE + 'deleg_core_flush.c', 'ENDING && batch == NULL', 'ENDING'),
    'deleg-batch-dropped': (CORE + 'deleg_core_flush.c',
                            'core->is_repeating |= flight.kind == DELEG_CORE_SENT_BATCH;',
                            'if (flight.kind == DELEG_CORE_SENT_BATCH) '
                            'batch_arrived(core, &flight);'),
    # H4: adopted attributes are those of the cluster.
    'deleg-adopted-open': (CORE + 'deleg_core.c',
                           'return core->bypassed_raw_ns != NULL &&', 'return false &&'),
    'deleg-adopted-read': (CORE + 'deleg_tree.c', 'reading.old_bytes = adopted.old_bytes - offset;', '(void)0;'),
    # H7: a read waits for the changes of its inode.
    'deleg-barrier-read': (CORE + 'deleg_core.c',
                           ': needed_to_read(core, request);', ': 0;'),
    # H8: the holder stops in time.
    'deleg-lease-over': (CORE + 'deleg_core.c',
                         'now.raw_ns < end_raw_ns(&core->lease) &&', ''),
    'deleg-lease-suspend': (CORE + 'deleg_core.c',
                            'now.suspend_count == core->lease.start.suspend_count',
                            'true'),
    'deleg-lease-from-answer': (CORE + 'deleg_core_flush.c',
                                'batch_arrived(core, &flight);',
                                'batch_arrived(core, &flight); core->lease.start = now;'),
    'deleg-lease-session': (CORE + 'deleg_core_acquire.c',
                            'lease_ns(answer->session_ns)', 'lease_ns(INT64_MAX)'),
    # H9: each inode reports its own loss, and nothing else fails.
    'deleg-loss-silent': (CORE + 'deleg_core_flush.c',
                          'risks_lose(&core->risks, core->lost_changes);', ''),
    'deleg-loss-inode': (CORE + 'losses.c', 'record.is_unreported = true;', ''),
    'deleg-loss-open': (CORE + 'losses.c', 'cursor->stop = record.err;', ';'),
    'deleg-loss-consumed': (CORE + 'losses.c', '.inherits = record.is_unreported,',
                            '.inherits = record.is_unreported && losses->unreported_changes > 0,'),
    'deleg-loss-change': (CORE + 'deleg_core.c', 'barrier->ino, barrier->loss_count)',
                          'barrier->ino, 0)'),
    # H12: a broken hold loses nothing without a cause.
    'deleg-late-never': (CORE + 'deleg_core_flush.c',
                         'err == RFS_ERR_HOLD_LOST && !core->is_late', 'false'),
    'deleg-late-ended': ('storaged/core/session/delegations.c', 'if (!hold->lapses)', 'if (true)'),
    'deleg-late-count': ('storaged/core/session/lapsed.c', '.done = hold->done,', ''),
    # H13: a late change respects others' changes, holds and locks.
    'deleg-late-overwrites': ('storaged/core/batch.c', 'lapsed_conflicts(a, late->number)', 'false'),
    'deleg-late-passes': ('storaged/core/batch.c', ': delegations_admit(a);', ': RFS_ERR_OK;'),
    'deleg-late-fenced': ('storaged/core/batch.c', 'a->command->seq == BATCH_SEQ_FENCED', 'false'),
    # H14: the next process sends the same parts.
    'deleg-copy-missing': (CORE + 'outbox.c',
                           '!save(outbox->next_part, change, encode(outbox, change))', 'false'),
    'deleg-copy-count': (CORE + 'deleg_core.c', 'core->done = progress.done;', ''),
    # No hold is left behind.
    'deleg-deaf': (CORE + 'deleg_core_acquire.c',
                   'DELEG_CORE_FLUSH | DELEG_CORE_LISTEN;', 'DELEG_CORE_FLUSH;'),
    'deleg-grant-unknown': (CORE + 'deleg_core_acquire.c',
                            '|| acquire->err == RFS_ERR_UNKNOWN', ''),
}

ASKED: dict[str, object] = {name: ['--scenario', 'delegations'] for name in MUTANTS}
# A leader waits longer than a session's timeout before it ends one, which hides this.
ASKED['deleg-lease-session'] = 'client/mount/core/deleg_core_test'
# Few seeds have a batch meet a leader whose log is full.
ASKED['deleg-log-full'] = 'client/mount/core/deleg_core_test'
# Few seeds have a late change meet the hold of another mount.
ASKED['deleg-late-passes'] = 'storaged/core/session/delegations_test'
# Few seeds have a holder read from a node that lags.
for rule in 'behind', 'named', 'listed':
    ASKED[f'deleg-quick-{rule}'] = 'storaged/core/session/delegations_test'
ASKED['deleg-walk-awaits'] = 'storaged/core/session/delegations_test'
ASKED['deleg-merge-sent'] = 'client/mount/core/deleg_core_test'
ASKED['deleg-numbers-fall'] = 'client/mount/core/deleg_core_test'
ASKED['deleg-quick-late'] = 'client/mount/core/deleg_core_test'
