"""Rules K1 to K16 of docs/internals/MOUNT.md, in the simulator's scenario leases and in unit tests."""

LEASES = 'storaged/core/session/leases.c'
HOLDS = 'storaged/core/session/delegations.c'
TIMER = 'storaged/notify/lease_timer.c'
READS = 'storaged/server/lease_reads.c'
REMOTE = 'storaged/request/remote.c'
LESSEE = 'client/mount/core/lessee.c'
STEPS = 'client/mount/core/lessee_steps.c'
NAMES = 'client/mount/core/lent_names.c'
DEADLINE = 'client/mount/lease/deadline.c'

Table = dict[str, tuple[str, str, str]]

SIMULATED: Table = {
    'lease-no-recall': (HOLDS, 'leased = leases_hold_up(a, changed, count);', 'leased = false;'),
    'lease-passes-writer': (LEASES, 'add_run(a, &lease, run, has_writers);', 'add_run(a, &lease, run, false);'),
    'lease-writer-resends': ('storaged/server/mutation.c', 'if (result->wait) {',
                             'if (result->wait && result->wait != MACHINE_WAIT_LEASE) {'),
    'lease-break-early': (TIMER, '>= LEASES_BREAK_NS)', '>= LEASES_BREAK_NS / 2)'),
    'lease-break-never': (TIMER, 'if (timer->breaking ||', 'if (true ||'),
    'lease-read-no-recall': (READS, 'reply.lease_recalled = lease.recalled;', ''),
    'lease-read-no-version': (READS, 'single ? inode.version : index;', '0;'),
    'lease-not-taken-back': (LESSEE, 'lessee_set(lessee_block_of(lessee, look->ino)->lent, look->ino);', ''),
    'lease-proof-batch': (LESSEE, 'lessee->slots[i].tick > lessee->sent_tick', 'false'),
    'lease-dormant-unchecked': (STEPS, 'slot->since_index = MAX(',
                                'if (!lessee_bit(block->dormant, ino)) slot->since_index = MAX('),
    'lease-gate-open': (NAMES, 'return dir->count > 0 &&', 'return false &&'),
}

MACHINE: Table = {
    'lease-recall-anew': (LEASES, 'if (!lease->recalled) lease->recall_index', 'lease->recall_index'),
    'lease-recall-other': (LEASES, 'if (lease->recalled && wanted != 0) return;', ''),
    'lease-recall-silent': (LEASES, 'a->effects->holds_recalled = true;', ''),
    'lease-oldest': (LEASES, 'lease.recall_index < oldest', 'lease.recall_index > oldest'),
    'lease-future': (LEASES, 'run.last = MIN(run.last, a->meta.next_ino - 1);', ''),
    'lease-of-held': (LEASES, 'leave_held(a, &lease, other.number);', ';'),
    'lease-rows': (LEASES, 'lease.row_count >= LEASES_ROWS_MAX', 'false'),
    'lease-any-return': (LEASES, 'if (lease.wanted != 0 &&', 'if (true ||'),
    'lease-break-late': (LEASES, 'lease->recall_index <= index', 'true'),
    'lease-break-answered': (LEASES, 'awaits_break(lease) && lease->recall_index <=',
                             'lease->shared && lease->recall_index <='),
    'lease-own-recall': (LEASES, '|| lease.session == a->command->session', ''),
    'lease-hold-passes': ('storaged/core/session/hold_dirs.c',
                          'leases_claim(a, takings->runs, takings->count, NULL)', 'false'),
    'lease-quota-passes': (HOLDS, 'leases_hold_up(a, &dir, 1)', 'false'),
    'lease-writer-stays': (HOLDS, 'leases_let_pass(a, changed, count);', ''),
    'lease-writer-silent': ('storaged/core/session/hold_records.c', '(hold->waits && a->ts_ns', '(false && a->ts_ns'),
    'lease-writer-old-format': (LEASES, 'if (!yields) return found;', 'if (!found) return found;'),
    'lease-ends-with-session': (HOLDS, 'leases_recall(a, &hold, 0);', 'hold_records_end(a, hold.number);'),
    'lease-row-split': ('storaged/core/session/hold_records.c', 'if (row.last > run.last) put_row',
                        'if (false) put_row'),
}

GUARDS: Table = {
    'lease-no-ticket': (REMOTE, 'run.first = request->root; run.last', '; run.last'),
    'lease-root-return': (REMOTE, 'run.first = run.last = request->root;', ''),
    'lease-root-shown': (REMOTE, 'show_inode(request, &reply->stretches[2 * i]);', ''),
    'lease-root-number': (REMOTE, 'if (reply->value != 0) reply->value ^=', 'if (false) reply->value ^='),
    'lease-root-version': (REMOTE, 'reply->versions[i] = reply->raft_index;', ';'),
}

USERS: Table = {
    'lease-any-user': ('storaged/server/mutation.c', 'return may_lease(request);', 'return err;'),
    'lease-read-any-user': (READS, 'return RFS_ERR_NOTSUP;', ';'),
}

ASKING: Table = {
    'lease-old-look': (LESSEE, '&& block->granted_tick <= tick', ''),
    'lease-lapsed': (LESSEE, '&& now_ns < lessee->confirmed_ns + LEASES_TIMEOUT_NS', ''),
    'lease-kept': (LESSEE, '&& block->returned_tick <= tick', ''),
    'lease-own-under-way': (LESSEE, 'slot->changing == 0 && slot->tick', 'slot->tick'),
    'lease-own-ended': (LESSEE, '&& slot->tick <= tick', ''),
    'lease-proof-old': (LESSEE, '&& index >= inode->since_index', ''),
    'lease-proof-changing': (LESSEE, 'slot_of(lessee, hash)->changing == 0 &&', ''),
    'lease-proof-own': (LESSEE, 'slot->index = lessee->newest_index;', 'slot->index = index;'),
    'lease-batch-voids-all': (LESSEE, 'lessee->slots[i].tick > lessee->sent_tick', 'true'),
    'lease-batch-forgets': (LESSEE, 'if (is_last) lessee->sent_tick', 'lessee->sent_tick'),
    'lease-told-any-values': (LESSEE, 'look->digest == seen->told_digest', 'true'),
    'lease-dormant-for-ever': (STEPS, 'end_dormancy(lessee, step);', ';'),
    'lease-dormant-hurries': (STEPS, '|| !is_quiet(block, now_ns))', ')'),
    'lease-unsettled': (LESSEE, 'seen->told_ns + SETTLE_NS', 'seen->told_ns'),
    'lease-contested': (LESSEE, 'is_contested(block, look, seen)))', 'false))'),
    'lease-reset-lends': (LESSEE, 'lessee_lose(lessee, block, NULL);', ';'),
    'lease-from-answer': (STEPS, 'lessee->confirmed_ns = step->began_ns;',
                          'lessee->confirmed_ns = step->began_ns + RETRY_NS;'),
    'lease-recall-confirms': (STEPS, 'else lessee->confirmed_ns', 'lessee->confirmed_ns'),
    'lease-other-number': (STEPS, 'answer->number != lessee->number', 'false'),
    'lease-all-wanted': (STEPS, '|| (answer->recalled && answer->wanted == 0)', ''),
    'lease-naming': (STEPS, '&& lessee->naming[!lessee->phase] == 0', ''),
    'lease-not-asked': (STEPS, '|| !lessee_bit(block->asked, ino)', ''),
    'lease-returned-lends': (STEPS, 'lessee_lose(lessee, block, going);', ''),
    'lease-open-stays': (STEPS, 'lessee_set(going, step->recalled_ino);', ';'),
    'lease-root-in-run': (STEPS, '&& last->last != INODE_ROOT', ''),
    'lease-end-overtaken': (STEPS, 'lessee->reset_tick > step->began_tick;', 'false;'),
    'lease-unknown-step': (STEPS, 'lessee->may_have = true; lessee_reset(lessee);', ''),
    'lease-step-size': (STEPS, 'block_count++ == STEP_BLOCKS', 'false'),
}

GATE: Table = {
    'overtaken-lookup-is-recorded': (NAMES, 'name->dir->tick > lookup->tick;', 'false;'),
    'lease-name-changing': (NAMES, '!lessee_is_unchanged(lent->lessee, hash, lookup->tick)', 'false'),
    'lease-name-beside': (NAMES, '(!is_first && !is_guarded(lent, dir, lookup->now))', 'false'),
    'lease-name-version': (NAMES, 'version != dir->version ||', ''),
    'lease-name-held': (NAMES, 'version == 0 ||', ''),
    'lease-name-reset': (NAMES, 'dir->tick < lent->lessee->reset_tick', 'false'),
    'lease-name-grace': (NAMES, 'name->until_raw_ns + GRACE_NS', 'name->until_raw_ns'),
    'lease-name-margin': (NAMES, '+ left_ns + LEASES_MARGIN_NS', '+ left_ns'),
    'lease-name-noted': (NAMES, 'if (dir != NULL) cast_doubt(lent, dir);', ''),
    'lease-name-carried': (NAMES, 'if (!carried->is_sure)', 'if (false)'),
    'lease-name-exchange': (NAMES, '(!exchange ||', '(true ||'),
    'lease-name-relent': (NAMES, '&& found->number == number', ''),
    'lease-round-late': (NAMES, 'if (name->number > numbers)', 'if (false)'),
    'lease-wait-anew': (NAMES, 'dir->doubt_number = lent->numbers;', ''),
    'lease-wait-reset': (NAMES, '&& waiter->reset_tick == lent->lessee->reset_tick', ''),
    'lease-gate-own': (NAMES, 'shut(lent, name->dir, changer);', ';'),
    'lease-gate-rename': (NAMES, 'dir->changer = changer;', 'dir->changer = changer; dir->change_count++;'),
    'lease-gate-caller': (NAMES, '= now_raw_ns + LENT_NAMES_CALLER_NS;', '= now_raw_ns;'),
    'lease-gate-free': (NAMES, 'if (dir->change_number <= numbers)', 'if (true)'),
}

LATE: Table = {
    'lease-no-timer': (DEADLINE, '!set_timer(outgoing->timer, on_kernel_clock(boot_ns)) ||', ''),
    'lease-late-listing': (DEADLINE, 'expire_entry(&entry->entry_out);', ''),
    'lease-late-drop': (DEADLINE, 'drop->ino = 0;', ''),
}

JUDGES: list[tuple[Table, object]] = [
    (SIMULATED, ['--scenario', 'leases']),
    (MACHINE, 'storaged/core/session/leases_test'),
    (GUARDS, 'storaged/request/remote_test'),
    (USERS, 'storaged/server/admission_test'),
    (ASKING, 'client/mount/core/lessee_test'),
    (GATE, 'client/mount/core/lent_names_test'),
    (LATE, 'client/mount/lease/deadline_test'),
]

MUTANTS = {name: mutant for table, _ in JUDGES for name, mutant in table.items()}
ASKED = {name: judge for table, judge in JUDGES for name in table}
