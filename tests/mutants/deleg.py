"""Rules H1 to H26 and F50 in the simulator's scenario delegations."""

CORE = 'client/mount/core/'
FLUSH = CORE + 'deleg_core_flush.c'
BATCH = 'storaged/core/batch.c'
LAPSED = 'storaged/core/session/lapsed.c'
GUARDS = 'storaged/core/session/guards.c'
HOLDS = 'storaged/core/session/delegations.c'
PATHS = 'storaged/core/session/hold_paths.c'

MUTANTS = {
    # H1: another client's access recalls the hold, and no second one is granted.
    'deleg-change-passes': ('storaged/core/session/delegations.c',
                            'if (held) return RFS_ERR_HELD;',
                            ''),
    'deleg-read-passes': ('storaged/request/recalls.c',
                          'found->is_turn_asked); return true;', 'found->is_turn_asked); return false;'),
    'deleg-read-passes-recall': ('storaged/request/recalls.c',
                                 'found->is_recalled); return true;', 'found->is_recalled); return false;'),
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
                           ': needed_to_read(core, request));', ': 0);'),
    # H8: the holder stops in time.
    'deleg-lease-over': (CORE + 'deleg_core.c',
                         'now.raw_ns < end_raw_ns(&core->lease) &&', ''),
    'deleg-lease-suspend': (CORE + 'deleg_core.c',
                            'now.suspend_count == core->lease.start.suspend_count',
                            'true'),
    'deleg-lease-from-answer': (CORE + 'deleg_core_flush.c',
                                'flight.since_raw_ns); batch_arrived(core, &flight);',
                                'flight.since_raw_ns); batch_arrived(core, &flight); core->lease.start = now;'),
    'deleg-lease-session': (CORE + 'deleg_core_acquire.c',
                            'lease_ns(answer->session_ns)', 'lease_ns(INT64_MAX)'),
    # F50: a mount that loses a change stops.
    'deleg-loss-silent': (FLUSH, '!outbox_is_empty(&core->outbox) || loses_data', 'loses_data'),
    'deleg-loss-cached': (FLUSH, '|| loses_data)', ')'),
    'deleg-loss-goes-on': (CORE + 'deleg_core.c', 'core->loss_err = err; core->lost_changes += change_count; '
                           'core->effects |= DELEG_CORE_LOST; deleg_core_stop(core);', ''),
    'deleg-loss-barrier': (CORE + 'deleg_core.c', 'if (core->loss_err != RFS_ERR_OK)', 'if (false)'),
    # H12: a broken hold loses nothing without a cause.
    'deleg-late-never': (FLUSH, 'err == RFS_ERR_HOLD_LOST && !flight->is_late && !flight->ends', 'false'),
    'deleg-late-ended': ('storaged/core/session/delegations.c', 'if (!hold->lapses)', 'if (true)'),
    'deleg-late-count': (LAPSED, '.done = hold->done,', ''),
    'deleg-late-always-spoiled': (BATCH, 'if (lapsed_is_spoiled(a, &late))', 'if (true)'),
    'deleg-late-elsewhere': (LAPSED, 'a->command->session && hold_records_overlap(a->kv, lapsed.number, &run)) '
                             'add_changer', 'a->command->session) add_changer'),
    'deleg-late-pins': (LAPSED, 'exists ? inode.version != a->index', 'exists ? false'),
    'deleg-late-arrived': (FLUSH, 'flight->is_late && reply != NULL && parts > 0', 'false'),
    'deleg-late-freed': (BATCH, '&& !is_for_freed_file(a, late)', ''),
    'deleg-asks-after-end': (FLUSH, 'core->may_end |= is_last && !asks;', ''),
    # H13: nothing arrives late after another client's change.
    'deleg-late-overwrites': (BATCH, 'if (lapsed_is_spoiled(a, &late))', 'if (false)'),
    'deleg-late-by-inode': ('storaged/server/mutation.c', 'asked->guards ? HOLD_GUARDING : HOLD_TIMED', 'HOLD_WALK'),
    'deleg-late-names': (LAPSED, 'subjects.inos[2] = command->ino;', ''),
    'deleg-late-moved-in': (LAPSED, 'subjects.inos[3] = command->target;', ''),
    'deleg-late-files': (LAPSED, 'subjects.inos[0] = command->ino;', ''),
    'deleg-late-removed': (LAPSED, ': op_class(a->command->op) != OP_CLASS_NAME)', ': true)'),
    'deleg-late-unsent': (BATCH, 'delegations_recall_within(a, late.number)', 'false'),
    # H13 for the directories above.
    'deleg-above-moved': (PATHS, 'lapsed_spoil(a, hold, guards && a->hold != 0);', ''),
    'deleg-above-exchanged': (PATHS, 'command->flags & COMMAND_EXCHANGE', 'false'),
    'deleg-above-stale': (PATHS, 'hold_paths_add(a, hold, moved);', ''),
    'deleg-above-unsent': ('storaged/core/session/hold_records.c',
                           'meet_from(kv, hold, HOLD_PATH_BASE, other)', 'false'),
    # H13 for the cached data of open files.
    'deleg-cached-unasked': (FLUSH, 'return !core->may_end &&', 'return false &&'),
    'deleg-cached-passes': (FLUSH, 'core->state == DELEG_CORE_ENDING && must_ask(core, now);', 'false;'),
    'deleg-cached-admitted': (LAPSED, 'lapsed.is_whole && lapsed.done > 0', 'false'),
    # H13 for the delegations of earlier releases.
    'deleg-old-overwrites': (BATCH, 'lapsed_conflicts(a, late->number)', 'false'),
    'deleg-old-passes': (BATCH, ': delegations_admit(a);', ': RFS_ERR_OK;'),
    'deleg-old-fenced': (BATCH, 'a->command->seq == BATCH_SEQ_FENCED', 'false'),
    # H20: changes wait for a holder whose session lives, and no longer.
    'deleg-guard-passes': (HOLDS, 'if (guards_admit(a) != RFS_ERR_OK)', 'if (false)'),
    'deleg-guard-taken': ('storaged/core/session/hold_dirs.c',
                          'guards_in_way(a->kv, a->command->session, &takings->runs[i])', 'false'),
    'deleg-guard-endless': (LAPSED, 'sessions_load(kv, lapsed->guardian, &session) == RFS_ERR_OK;',
                            '(sessions_load(kv, lapsed->guardian, &session) == RFS_ERR_OK || true);'),
    'deleg-guard-unknown': (HOLDS, 'return guards_find(kv, session);', 'return 0;'),
    'deleg-guard-opens': (GUARDS, 'op_has(op, OP_MAKES_NAMED) &&', 'false &&'),
    'deleg-guard-pushed-out': (LAPSED, 'other.guardian != next->session &&', 'false &&'),
    'deleg-guard-ages': (LAPSED, 'if (!lapsed_guards(a->kv, &first))', 'if (true)'),
    'deleg-guard-next-session': (BATCH, 'late.guardian = a->command->session;', ';'),
    'deleg-guard-above': (GUARDS, 'return hold_records_moved_above(a->kv, guard->number, a->command);', 'return 0;'),
    'deleg-guard-above-early': (HOLDS, 'held |= claim_below(a);', 'held |= false && claim_below(a);'),
    # H21: holders do not wait for each other in a circle.
    'deleg-guard-overtaken': (BATCH, 'guards_admit_late(a, &late) != RFS_ERR_OK', 'false'),
    'deleg-guard-unexcused': (PATHS, 'guards && a->hold != 0', 'guards && false'),
    'deleg-guard-excused': (LAPSED, '!lapsed_guards(a->kv, lapsed));', 'false);'),
    # H22: removals on a full cluster.
    'deleg-guard-full': (GUARDS, 'guard.admits_removals = true;', ''),
    'deleg-guard-full-spoils': (LAPSED, 'return lapsed_lets_remove(lapsed, a->command) ?',
                                'return lapsed_lets_remove(lapsed, a->command) && false ?'),
    # H23: a snapshot names the holder.
    'deleg-guard-unnamed': ('storaged/core/snapshot/history.c', 'a->result->holder = lapsed_sender(&unsent);', ';'),
    # H25: reads wait for a holder whose session lives.
    'deleg-reader-passes': (HOLDS, 'find_guard(kv, ask->session, inos[i], found)', 'false && find_guard(kv, 0, 0, found)'),
    'deleg-reader-unlooked': ('storaged/request/recalls.c', 'guards_in_way(kv, 0,', 'false && guards_in_way(kv, 0,'),
    'deleg-reader-accepts-old': ('storaged/server/held_reads.c', 'return (asked->flags & OLD(ALWAYS)) ||', 'return true ||'),
    'deleg-reader-own': (GUARDS, 'guard->number = 0; while (next_guard(kv, session, guard))',
                         'guard->number = 0; while (next_guard(kv, session & 0, guard))'),
    'deleg-reader-unlisted': (HOLDS, 'guards_note_waiter(a, guard.number, guard.guardian, ino);', '(void)0;'),
    # H14: the next process sends the same parts.
    'deleg-copy-missing': (CORE + 'outbox.c',
                           '!save(outbox->next_part, change, encode(outbox, change))', 'false'),
    'deleg-copy-count': (CORE + 'deleg_core.c', 'core->done = progress.done;', ''),
    # H17: a part waits for its data, and outlasts a void chunk.
    'deleg-deposit-overtaken': (CORE + 'outbox.c', '? deposit->at', '? deposit->batch->bytes'),
    'deleg-deposit-void-fails': (BATCH, '&& (command->flags & COMMAND_HOLD_STORED)', '&& false'),
    'deleg-deposit-void-lost': (FLUSH, 'err == RFS_ERR_NOT_STORED &&', 'false &&'),
    'deleg-deposit-unsigned': ('storaged/request/remote_batch.c', 'return RFS_ERR_NOT_STORED;', '(void)0;'),
    'deleg-deposit-read': (CORE + 'deleg_core_ops.c', 'deleg_tree_is_streamed(core->tree, read->ino)', 'false'),
    # H18: deposits are bounded, and wait for room.
    'deleg-deposit-unbounded': (CORE + 'deleg_core_ops.c', 'deleg_core_deposit_is_full(core) ||', ''),
    'deleg-deposit-full-lost': (FLUSH, 'is_worth_repeating(deposit->err) &&', 'false &&'),
    'deleg-deposit-no-reserve': (CORE + 'deleg_core_deposit.c', 'request->accepted = true;', ''),
    'deleg-deposit-long': (CORE + 'deleg_core_deposit.c', 'stream->link_bytes >= 2 * stream->window_bytes', 'true'),
    'deleg-deposit-lapses': (FLUSH, 'core->stream.err == RFS_ERR_OK &&', 'false &&'),
    'deleg-deposit-loss-silent': (FLUSH, 'give_up(core, deposit->err, false);', ''),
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
# Simulated mounts have no old delegations, pins or open files that are removed, and change no names in subdirectories.
for rule in 'old-overwrites', 'old-passes', 'old-fenced', 'late-pins', 'late-freed', 'late-removed':
    ASKED[f'deleg-{rule}'] = 'storaged/core/session/delegations_test'
for rule in 'moved', 'exchanged', 'stale', 'unsent':
    ASKED[f'deleg-above-{rule}'] = 'storaged/core/session/delegations_test'
# Simulated mounts move no directory, fill no disk and make no snapshot. Few seeds have the other moments.
for rule in ('unknown', 'opens', 'pushed-out', 'ages', 'next-session', 'above', 'above-early', 'overtaken',
             'unexcused', 'excused', 'full', 'full-spoils', 'unnamed'):
    ASKED[f'deleg-guard-{rule}'] = 'storaged/core/session/delegations_test'
# These two serve only availability and `raftfs locks`.
for rule in 'own', 'unlisted':
    ASKED[f'deleg-reader-{rule}'] = 'storaged/core/session/delegations_test'
# Few seeds have these moments.
for rule in 'late-unsent', 'late-files', 'late-moved-in', 'cached-admitted':
    ASKED[f'deleg-{rule}'] = 'storaged/core/session/delegations_test'
for rule in 'late-arrived', 'asks-after-end', 'loss-cached':
    ASKED[f'deleg-{rule}'] = 'client/mount/core/deleg_core_test'
# The reply of a stopped mount is EIO anyway.
ASKED['deleg-loss-barrier'] = 'client/mount/core/deleg_core_test'
# Few seeds have a holder read from a node that lags.
for rule in 'behind', 'named', 'listed':
    ASKED[f'deleg-quick-{rule}'] = 'storaged/core/session/delegations_test'
ASKED['deleg-walk-awaits'] = 'storaged/core/session/delegations_test'
ASKED['deleg-merge-sent'] = 'client/mount/core/deleg_core_test'
ASKED['deleg-numbers-fall'] = 'client/mount/core/deleg_core_test'
ASKED['deleg-quick-late'] = 'client/mount/core/deleg_core_test'
# Simulated files are small, and simulated clients are honest.
for rule in 'read', 'unbounded', 'full-lost', 'no-reserve', 'long', 'lapses', 'loss-silent':
    ASKED[f'deleg-deposit-{rule}'] = 'client/mount/core/deleg_core_test'
ASKED['deleg-deposit-unsigned'] = 'storaged/request/remote_test'

# H24: only requests that no waiting change concerns pass a wait for room.
FULL = CORE + 'deleg_core_full.c'
PASSING = {
    'deleg-full-name': (FULL, 'if (has_name(core, request)) return DELEG_CORE_FULL_REFUSE;', ''),
    'deleg-full-inode': (FULL, 'deleg_core_is_behind(core, removed_ino) ?', 'false ?'),
    'deleg-full-read': (FULL, '&& !deleg_core_is_behind(core, request->ino)', ''),
    'deleg-full-always': (FULL, 'if (!deleg_core_waits_for_room(core)) return DELEG_CORE_FULL_WAIT;', ''),
    'deleg-full-rights': (CORE + 'outbox.c', '(command.set_mask & rights)', '(command.set_mask & rights & 0)'),
}
MUTANTS |= PASSING
ASKED.update(dict.fromkeys(PASSING, 'client/mount/core/deleg_core_test'))
