"""Rules F34, F50, Q8, Q9, P4 and P7 of STORAGE.md and MOUNT.md, in the scenarios cache and locks."""

SESSIONS = 'storaged/core/session/sessions.c'
RESEND = 'client/mount/core/resend.c'
INFLIGHT = 'client/lib/core/inflight.c'
LEASE = 'client/lib/core/session_lease.c'
LOCKFILE = 'client/mount/core/lockfile.c'

CACHE = {
    # F34
    'expired-not-kept': (SESSIONS, 'if (a->command->op != COMMAND_END_OVERDUE)', 'if (false)'),
    'expired-answers-removed': (SESSIONS, '(expired_find(a->kv, session, &expired) || answers_let_go',
                                '(answers_let_go'),
    'expired-proof-ignored': (INFLIGHT, 'if (call->reply->expired_index != 0)', 'if (false)'),
    'expired-no-last-index': (SESSIONS, 'last_index_of(a->kv, session->session)', 'session->session'),
    'expired-late-last-index': (SESSIONS, 'last_index_of(a->kv, session->session)', 'a->index'),
    # Q8
    'resend-gives-up': (INFLIGHT, 'if (call->persists) {', 'if (false) {'),
    'resend-outage-loses': (RESEND, 'lockcall_is_outage(err) ||', ''),
    'resend-expiry-loses': (RESEND, 'err == RFS_ERR_NO_SESSION ||', ''),
    'resend-unknown-append': (RESEND, 'attempt.err == RFS_ERR_UNKNOWN && attempt.is_append', 'false'),
    # F50
    'refusal-stops-mount': (RESEND, 'return !is_passing(err) &&', 'return false &&'),
    'disk-error-stops-mount': (RESEND, 'return node_err == RFS_ERR_IO;', 'return false;'),
    'fence-stops-one-file': (RESEND, 'return node_err == RFS_ERR_IO;', 'return true;'),
    # Q9
    'resend-no-fence': (RESEND, 'fence == 0 || fence == session', 'fence <= session'),
    'resend-never-overtaken': (RESEND, 'file.version > file.known_index', 'false'),
    'resend-overtaken-by-known': (RESEND, 'file.version > file.known_index', 'true'),
    'resend-overtaken-by-own': (RESEND, 'file.version > file.last_index', 'true'),
    # P7
    'probe-not-saved': (INFLIGHT, 'if (call->saved != NULL) saved_call_send(', 'if (false) saved_call_send('),
    'probe-new-seq': (INFLIGHT, 'call->mutation && !call->is_probe', 'call->mutation'),
    'probe-new-session': (INFLIGHT, 'probe->request.session = checked_word_get(&saved->session);', ''),
    'probe-refusal-unknown': (INFLIGHT, '!call->maybe_done || is_recorded(reply)', '!call->maybe_done'),
    'probe-seq-reused': (LEASE, 'lease->next_seq + 1', 'lease->next_seq'),
}

# P4
LOCKS = {
    'probe-locks-no-session': (LEASE, 'lease->id = lease->latest_id = id;', ''),
    'probe-locks-dropped': (LOCKFILE, 'i < file->table.count; i++) CHECK(locktable_append(&copy',
                            'false; i++) CHECK(locktable_append(&copy'),
    'probe-locks-still-borrowed': (LOCKFILE, 'copy->mode = LOCKFILE_CLUSTER;', 'copy->mode = file->mode;'),
    'probe-locks-no-doubt': (LOCKFILE, 'file->in_doubt = file->mode == LOCKFILE_CLUSTER && file->session != 0;', ''),
}

MUTANTS = CACHE | LOCKS
ASKED: dict[str, object] = dict.fromkeys(CACHE, ['--scenario', 'cache']) | dict.fromkeys(LOCKS, ['--scenario', 'locks'])

MUTANTS['resend-not-renewed'] = ('client/lib/session.c', 'renewed = renew_opened(fs);', 'renewed = RFS_ERR_OK;')
ASKED['resend-not-renewed'] = 'client/mount/file/write_queue_test'
