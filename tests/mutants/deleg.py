"""Rules H1 to H9 in the simulator's scenario delegations."""

CORE = 'client/mount/core/'

MUTANTS = {
    # H1: another client's access recalls the hold, and no second one is granted.
    'deleg-change-passes': ('storaged/core/session/delegations.c',
                            'return held ? RFS_ERR_HELD : RFS_ERR_OK;',
                            'return RFS_ERR_OK;'),
    'deleg-read-passes': ('storaged/request/recalls.c',
                          'return ino != 0;', 'return false;'),
    'deleg-granted-twice': ('storaged/core/session/delegations.c',
                            'if (a->meta.hold_count && is_taken(a, &takings))',
                            'if (false)'),
    # H2: the tree has every change of the directory.
    'deleg-acquire-early': (CORE + 'holder_acquire.c',
                            '|| holder->outside_count > 0', ''),
    'deleg-change-overtakes': (CORE + 'holder_ops.c',
                               '|| holder->acquirer_count > 0)', ')'),
    'deleg-log-full': (CORE + 'holder_flush.c', 'case RFS_ERR_NOSPC:', ''),
    # H3: changes reach the cluster in order, and all of them.
    'deleg-barrier-change': (CORE + 'holder.c',
                             'mutation || request->ino == 0', 'request->ino == 0'),
    'deleg-sync-early': (CORE + 'holder_flush.c',
                         'holder->committed = flight->batch->change;',
                         'holder->committed = holder->change;'),
    'deleg-end-early': (CORE + 'holder_flush.c', 'batch->next == NULL &&', ''),
    'deleg-batch-dropped': (CORE + 'holder_flush.c',
                            'holder->is_repeating |= flight.kind == HOLDER_SENT_BATCH;',
                            'if (flight.kind == HOLDER_SENT_BATCH) '
                            'batch_arrived(holder, &flight);'),
    # H4: adopted attributes are those of the cluster.
    'deleg-adopted-open': (CORE + 'holder_ops.c',
                           'deleg_tree_disown(holder->tree, ino);', '(void)ino;'),
    # H5: the kernel drops attributes before the hold ends.
    'deleg-no-revoke': (CORE + 'holder.c',
                        'holder->effects |= HOLDER_REVOKE;', '(void)0;'),
    # H7: a read waits for the changes of its inode.
    'deleg-barrier-read': (CORE + 'holder.c',
                           ': holder_change_of(holder, request->ino);', ': 0;'),
    # H8: the holder stops in time.
    'deleg-lease-over': (CORE + 'holder.c',
                         'now.raw_ns < end_raw_ns(&holder->lease) &&', ''),
    'deleg-lease-suspend': (CORE + 'holder.c',
                            'now.suspend_count == holder->lease.start.suspend_count',
                            'true'),
    'deleg-lease-from-answer': (CORE + 'holder_flush.c',
                                'batch_arrived(holder, &flight);',
                                'batch_arrived(holder, &flight); holder->lease.start = now;'),
    'deleg-lease-session': (CORE + 'holder_acquire.c',
                            'lease_ns(answer->session_ns)', 'lease_ns(INT64_MAX)'),
    # H9: each inode reports its own loss, and nothing else fails.
    'deleg-loss-silent': (CORE + 'holder_flush.c',
                          'losses_add(&holder->losses, holder->lost_changes);', ''),
    'deleg-loss-inode': (CORE + 'losses.c', 'record.is_unreported = true;', ''),
    'deleg-loss-open': (CORE + 'losses.c', 'cursor->inherits || number > cursor->count;',
                        'cursor->inherits;'),
    'deleg-loss-consumed': (CORE + 'losses.c', 'get(losses, ino).is_unreported,',
                            'get(losses, ino).is_unreported && losses->unreported_changes > 0,'),
    'deleg-loss-change': (CORE + 'holder.c', 'barrier->ino, barrier->loss_count)',
                          'barrier->ino, 0)'),
    # No hold is left behind.
    'deleg-deaf': (CORE + 'holder_acquire.c',
                   'HOLDER_FLUSH | HOLDER_LISTEN;', 'HOLDER_FLUSH;'),
    'deleg-grant-unknown': (CORE + 'holder_acquire.c',
                            '|| acquire->err == RFS_ERR_UNKNOWN', ''),
}

ASKED: dict[str, object] = {name: ['--scenario', 'delegations'] for name in MUTANTS}
# A leader waits longer than a session's timeout before it ends one, which hides this.
ASKED['deleg-lease-session'] = 'client/mount/core/holder_test'
# Few seeds have a batch meet a leader whose log is full.
ASKED['deleg-log-full'] = 'client/mount/core/holder_test'
