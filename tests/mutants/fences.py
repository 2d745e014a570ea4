"""Rule F47 of docs/internals/STORAGE.md."""

SESSIONS = 'storaged/core/session/sessions.c'

MUTANTS = {
    'f47-new-session': (SESSIONS, 'return RFS_ERR_NOT_OWNER;', 'return RFS_ERR_NO_SESSION;'),
    'f47-breaks-at-once': (SESSIONS, 'a->result->value = delegations_fence(a, number);', ''),
    'f47-late-batches': (SESSIONS, 'lapsed_drop_session(a, number);', ''),
    'f47-renewed-since': (SESSIONS, 'seen_ts_ns != session.renewed_ts_ns', 'false'),
}
ASKED: dict[str, object] = dict.fromkeys(MUTANTS, 'storaged/core/session/delegations_test')
ASKED['f47-new-session'] = ['--scenario', 'owners']
