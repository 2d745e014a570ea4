"""Rules H1 to H8: what one client holds for itself."""

DIRS = 'storaged/core/session/hold_dirs.c'

MUTANTS = {
    # H1: nobody else gets at it.
    'hold-recall': ('storaged/core/session/delegations.c',
                    'if (held) return RFS_ERR_HELD;',
                    'if (held) return RFS_ERR_OK;'),
    'hold-taken': (DIRS, 'is_locked = is_taken(a, takings);', 'is_locked = false;'),
    # H15: only what could be taken by name is taken ahead.
    'hold-ahead-taken': (DIRS, '!is_taken(a, &takings) &&', ''),
    'hold-ahead-leased': (DIRS, '!leases_claim(a, takings.runs, takings.count, NULL)', 'true'),
    'hold-ahead-export': (DIRS, 'dir.ino == reach.root ||', ''),
    'hold-ahead-user': (DIRS, '&& hold_dirs_permit(a->kv, &a->command->user, dir) == RFS_ERR_OK', ''),
    'hold-ahead-files': (DIRS, '!delegations_have(kv, hold, place.ino)', 'false'),
    'hold-tree-leased': (DIRS, 'leases_hold_up(a, takings->runs, takings->count)', 'false'),
    'hold-names': ('storaged/core/session/delegations.c',
                   'inos[2] = named(kv, ask->ino, ask->name);',
                   'inos[2] = named(kv, 0, ask->name);'),
    'hold-silence': ('storaged/core/session/delegations.c',
                     'break_hold(a, hold); return false;',
                     'return true;'),
    'hold-limbo': ('storaged/core/coherence/conflicts.c',
                   'case COMMAND_HOLD: /* The holder can then change files '
                   'without an entry. */ limbo->everything = true;',
                   'case COMMAND_HOLD:'),
    'hold-limbo-parts': ('storaged/core/coherence/conflicts.c',
                         'case COMMAND_BATCH: touch_parts(limbo, kv);',
                         'case COMMAND_BATCH: (void)touch_parts;'),
    'hold-outside': ('storaged/core/batch.c',
                     'if (!delegations_have(a->kv, hold, command->ino) ||',
                     'if ('),
    # H2: the cluster comes to the same.
    'hold-subdirectory': ('client/mount/core/deleg_tree.c',
                          'if (*dir == 0 && op_has(command->op, OP_REMOVES_NAME))',
                          'if (*dir != 0)'),
    'hold-loop': ('client/mount/core/deleg_tree.c',
                  'return renames && may_loop(tree, command) ?',
                  'return renames && may_loop(tree, command) && false ?'),
    'hold-merge': ('client/mount/core/outbox.c',
                   '&& write->offset + write->bytes == command->offset', ''),
    # H3: in order, once, and nothing after what failed.
    'hold-once': ('storaged/core/batch.c',
                  'if (before < done && a->part == 0)',
                  'if (false)'),
    'hold-order': ('storaged/core/batch.c',
                   'if (before > done) return RFS_ERR_BUSY;',
                   ''),
    'hold-failed': ('storaged/core/batch.c',
                    'delegations_fail(a, a->command->target);', '(void)a;'),
    # H4: adopted attributes are those of the cluster.
    'hold-adopt-names': ('client/mount/core/deleg_tree.c',
                         'tree->link_era++;', '(void)tree;'),
    'hold-adopt-size': ('client/mount/core/deleg_tree.c',
                        'inode.size_bytes = attr->size;', ''),
    'hold-adopt-gone': ('client/mount/core/deleg_tree.c',
                        'if (away && gone)', 'if (false)'),
    'hold-adopt-extents': ('client/mount/core/deleg_tree.c',
                           'if (inode->allocated_bytes == 0 ||', 'if (true ||'),
    'hold-adopt-cut': ('client/mount/core/deleg_tree.c',
                       'adopted.old_bytes = MIN(adopted.old_bytes, inode->size_bytes);', ''),
    # H8: the cluster keeps a hold for as long as its lease lasts.
    'hold-lease-long': ('storaged/core/session/delegations.c',
                        'hold->heard_ts_ns <= DELEGATIONS_SILENCE_NS)',
                        'hold->heard_ts_ns <= delegations_lease_ns(INT64_MAX))'),
    'hold-lease-heard': ('storaged/core/session/delegations.c',
                         'found.heard_ts_ns = a->ts_ns;', ''),
    'hold-lease-session': ('storaged/core/session/sessions.c',
                           'session->lease_ns / 8)', 'session->lease_ns / 2)'),
    'hold-lease-jump': ('storaged/core/session/delegations.c',
                        'hold.heard_ts_ns = a->ts_ns;', ''),
    'hold-lease-jump-session': ('storaged/core/session/delegations.c',
                                '(void)sessions_extend(a, hold.session);', ''),
    'hold-lease-old-log': ('storaged/core/session/delegations.c',
                           'if (!hold.leased) continue;', ''),
    'hold-lease-failed': ('storaged/core/session/delegations.c',
                          '|| !found.leased)', '|| true)'),
}
HOLDER = {
    # H7: every operation sees held changes.
    'hold-see': ('client/mount/core/deleg_core.c',
                 ': needed_to_read(core, request));', ': 0);'),
    'hold-see-space': ('client/mount/core/deleg_core.c',
                       '|| request->op == OP(STATFS));', ');'),
    'hold-see-named': ('client/mount/core/deleg_core_ops.c',
                       ': DELEG_CORE_LOOKUP_NAME;', ': DELEG_CORE_LOOKUP_PLAIN;'),
    # H8: the holder stops in time.
    'hold-lease-over': ('client/mount/core/deleg_core.c',
                        'now.raw_ns < end_raw_ns(&core->lease) &&', ''),
    'hold-lease-suspend': ('client/mount/delegation/deleg_state.c',
                           'deleg->suspend_count++;', ''),
    'hold-lease-look': ('client/mount/core/deleg_core_ops.c',
                        'return deleg_core_is_active(core, now) && deleg_tree_place',
                        'return (now.raw_ns && core->state == DELEG_CORE_ACTIVE) '
                        '&& deleg_tree_place'),
    'hold-lease-change': ('client/mount/core/deleg_core_ops.c',
                          'return deleg_core_is_active(core, now) && (core->outbox',
                          'return now.raw_ns && (core->outbox'),
    'hold-lease-first': ('client/mount/core/deleg_core_flush.c',
                         'if (!core->is_repeating) core->first_try',
                         'core->first_try'),
    'hold-lease-returned': ('client/mount/core/deleg_core_acquire.c',
                            '|| acquire->number <= core->returned', ''),
}
MUTANTS |= HOLDER
MUTANTS['hold-see-cache'] = ('client/mount/cache/cache.c',
                             '|| cache_is_behind(cache, ino))', ')')

ASKED = {name: 'storaged/core/session/delegations_test' for name in MUTANTS}
ASKED.update({name: 'storaged/core/session/deleg_tree_test' for name in
              ('hold-subdirectory', 'hold-loop', 'hold-merge',
               'hold-adopt-names', 'hold-adopt-size', 'hold-adopt-gone', 'hold-adopt-extents', 'hold-adopt-cut')})
ASKED.update({name: 'storaged/core/coherence/conflicts_test' for name in
              ('hold-limbo', 'hold-limbo-parts')})
ASKED.update(dict.fromkeys(HOLDER, 'client/mount/delegation/deleg_test'))
ASKED['hold-see-cache'] = 'client/mount/cache/cache_test'
# X9: a remote client cannot skip every pause.
MUTANTS['hold-waivers'] = ('storaged/request/remote_holds.c', 'holds->waived_raw_ns[section] = full_ns;', '')
ASKED['hold-waivers'] = 'storaged/request/remote_test'
# H1: other mounts attend to removed files without a recall.
MUTANTS['hold-settle'] = ('storaged/server/mutation.c', 'COMMAND_RELEASE && command_has_seq(command->op)',
                          'COMMAND_RELEASE')
ASKED['hold-settle'] = 'storaged/request/remote_test'
# H15: only a walk takes directories ahead.
WALK = 'client/mount/core/deleg_walk.c'
WALKS = {
    'hold-walk-few-files': (WALK, 'walk->file_count >= DELEG_WALK_FILES', 'true'),
    'hold-walk-same-file': (WALK, 'walk->files[i] == file', 'false'),
    'hold-walk-other-process': (WALK, 'path->process != walk->process', 'false'),
    'hold-walk-other-maker': (WALK, 'walk->process != path->process', 'false'),
    'hold-walk-link-target': (WALK, 'walk->follows_links = !walk->follows_links; walk->seen_count = 0;',
                              'walk->follows_links = !walk->follows_links;'),
    'hold-walk-above-copy': (WALK, 'walk->dated_dir == walk->common.dirs[0]', 'walk->dated_dir != 0'),
    'hold-walk-paid-below': (WALK, 'if (below > 0) walk->file_count = 0;', ''),
}
MUTANTS |= WALKS
ASKED.update(dict.fromkeys(WALKS, 'client/mount/core/deleg_walk_test'))
# H19: only a burst takes a delegation, and old directories go back.
BURST = 'client/mount/core/deleg_bursts.c'
BURSTS = {
    'hold-burst-no-end': (BURST, '&& now_ns < run->until_raw_ns', ''),
    'hold-burst-large-file': (BURST, 'is_data && !is_reopened', 'false'),
    'hold-burst-rewrites': (BURST, 'run->rewrites >= DELEG_BURST_FILES', 'false'),
    'hold-burst-one-sweep': (BURST, 'sweeps >= BURST_SWEEPS', 'sweeps > 0'),
    'hold-burst-temporary': (BURST, '!remove_file(&run->names, name)', 'true'),
    'hold-burst-dated-backup': (BURST, 'run->dated.count >= BURST_DATED', 'run->dated.count > 0'),
}
RETURNS = {
    'hold-burst-needless': ('client/mount/core/deleg_core_acquire.c', 'if (dir_changes == 0 &&', 'if (false &&'),
    'hold-burst-keeps-old': ('client/mount/core/deleg_core_flush.c', 'busy_count == core->dir_count',
                             'busy_count > 0'),
}
MUTANTS |= BURSTS | RETURNS
ASKED.update(dict.fromkeys(BURSTS, 'client/mount/core/deleg_bursts_test'))
ASKED.update(dict.fromkeys(RETURNS, 'client/mount/core/deleg_core_test'))
