"""Sessions and locks of clients: the simulator's scenario `locks` must notice."""

INFLIGHT = 'client/lib/core/inflight.c'
EXCHANGE = 'client/lib/core/exchange.c'
LEASE = 'client/lib/core/session_lease.c'
LOCKCALL = 'client/lib/core/lockcall.c'
APPLOCK = 'client/lib/core/applock.c'
GRACE = 'storaged/time/grace.c'
LOCKFILE = 'client/mount/core/lockfile.c'

MUTANTS = {
    # A shared entry does for each session what its own would do (F41).
    'keepalive-renews': ('storaged/core/session/sessions.c', 'index == 0 ? sessions_extend(a, session)',
                         'index == 0 ? RFS_ERR_OK'),
    'keepalive-refused': ('storaged/server/keepalives.c', 'err == RFS_ERR_OK && result->value > 0', 'false'),
    # A change takes effect at most once, and its outcome is true.
    'session-same-seq': (INFLIGHT, 'call->retry_ns = now_ns; } inflight->node =',
                         'if (call->mutation) call->request.seq = inflight->session.next_seq++; '
                         'call->retry_ns = now_ns; } inflight->node ='),
    'session-acknowledged': (INFLIGHT, 'lowest_unacknowledged(inflight, call->request.session);',
                             'call->request.seq;'),
    'session-unknown-link': (INFLIGHT, 'continue; call->maybe_done = true;', 'continue;'),
    'session-unknown-limit': (INFLIGHT, 'call->maybe_done |= is_unanswered(call);', ''),
    'session-start-over': (EXCHANGE, 'if (call->maybe_done && hides_first_answer(inflight, call))',
                           'if (false)'),
    'session-full-node': (EXCHANGE, 'return call->reply == NULL || call->reply->raft_index == 0;',
                          'return false;'),
    'session-busy-copy': ('storaged/log/submit.c', 'if (is_open_after(sub, result))', 'if (false)'),
    # The lease, and the next session.
    'session-lease': (LEASE, 'boot_ns < session_lease_end_ns(lease, lease->id) ?', 'true ?'),
    'session-replaced': (INFLIGHT, 'inflight->session.id = 0;', ';'),
    # F19.
    'session-fence': (EXCHANGE, 'call->fence = fences_get(fences, call->request.ino);', ';'),
    'session-fence-name': (EXCHANGE, 'is_shut(fences, call, event->ino))', 'false)'),
    # Refusals and waiting.
    'lockcall-ticket': (LOCKCALL,
                        'request_set_lock_ticket(&call->request, lockcall->lock.ticket);', ';'),
    'lockcall-session': (LOCKCALL, 'if (in_use != lockcall->session)', 'if (false)'),
    'lockcall-stale': (EXCHANGE, 'call->mutation || call->request.op == OP(LOCKS)', 'call->mutation'),
    # F20 in the library.
    'session-overtaken': (INFLIGHT, 'call->fence != 0 ? inflight->session.given_up_seq : 0;', '0;'),
    'applock-refused': (APPLOCK, 'if (err != RFS_ERR_OK && err != RFS_ERR_NO_SESSION)',
                        'if (lockcall_is_outage(err))'),
    'applock-cancel': (APPLOCK, 'if (applock->ticket != 0) return ask(applock, LOCKCALL_CANCEL,',
                       'if (false) return ask(applock, LOCKCALL_CANCEL,'),
    'applock-late-grant': (APPLOCK, 'granted ? RFS_ERR_OK : applock->err', 'applock->err'),
    'applock-doubt': (APPLOCK, 'step->applock->in_doubt = true;', ''),
    # F32: a client counts on the life that the log has, and a new leader waits for it.
    'session-life-told': ('storaged/server/mutation.c', 'request->command->lease_ns / NS_PER_MS',
                          'deps->rt->config->storage.session_timeout_ns / NS_PER_MS'),
    'session-life-longer': (GRACE, '|| life_ms >= (uint64_t)(timeout_ns / NS_PER_MS)', ''),
    'session-life-least': (GRACE, 'MAX(wanted_ms, REQUEST_SESSION_MIN_MS)', 'wanted_ms'),
    'session-life-grace': (GRACE, 'life_ns / 4 * 3', 'life_ns / 100'),
    # F16, F20, F21 and F31 in the mount.
    'lockfile-confirm': (LOCKFILE, 'return ask(file, LOCKCALL_CONFIRM, NULL, confirmed);',
                         'return confirmed(file, RFS_ERR_OK);'),
    'lockfile-recall': (LOCKFILE, '(file->was_recalled || is_idle))', 'false)'),
    'lockfile-returned': (LOCKFILE, 'file->mode = LOCKFILE_CLUSTER; if (file->was_recalled',
                          'if (file->was_recalled'),
    'lockfile-idle': (LOCKFILE, 'file->use_count > 1 ? KEEP_NS : 0;', '5 * NS_PER_SEC;'),
    'lockfile-idle-held': (LOCKFILE, 'file->has_released |= file->freed;', ''),
    'lockfile-return-unknown': (LOCKFILE, 'if (err != RFS_ERR_UNKNOWN) return;', 'return;'),
    'lockfile-lost': (LOCKFILE, 'file->lost = file->table.count > 0;', ''),
    'lockfile-fence': (LOCKFILE, 'has_locks || file->unwritten ? session', 'has_locks ? session'),
    'lockfile-take-unknown': (LOCKFILE, 'if (err == RFS_ERR_UNKNOWN) doubt_about(file, &request->lock);',
                              ''),
    'lockfile-release-unknown': (LOCKFILE, 'else if (err != RFS_ERR_NO_SESSION) file->in_doubt = true;',
                                 ''),
    'lockfile-withdraw': (LOCKFILE, 'request->ended && request->ticket != 0 ?', 'false ?'),
    'lockfile-undo': (LOCKFILE, 'file->call.value == 0) return undo(file);',
                      'file->call.value == 0) return err;'),
    'lockfile-write-release': (LOCKFILE, 'file->unwritten = true; else write_out(file);',
                               'file->unwritten = true; else if (sends) write_out(file);'),
    'lockfile-write-return': (LOCKFILE, 'then(file, send_table); if (file->unwritten)',
                              'then(file, send_table); if (false)'),
}

ASKED: dict[str, object] = dict.fromkeys(MUTANTS, ['--scenario', 'locks'])
# The simulator kills these too, but needs too many seeds for a sample in CI.
ASKED |= {
    'lockfile-idle-held': 'client/mount/core/lockfile_test',
    'lockcall-stale': 'client/lib/core/exchange_test',
    'session-overtaken': 'client/lib/core/exchange_test',
    'applock-late-grant': 'client/lib/core/applock_test',
    'keepalive-refused': 'storaged/server/keepalives_test',
    'keepalive-renews': 'storaged/server/keepalives_test',
    'session-busy-copy': 'storaged/loop_test',
}
ASKED |= dict.fromkeys(['session-life-longer', 'session-life-least', 'session-life-grace'], 'storaged/time/grace_test')
# The simulator does not end without this rule.
ASKED['session-lease'] = 'client/lib/core/exchange_test'
