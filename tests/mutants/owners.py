"""Rules F39 and F40 of docs/internals/STORAGE.md."""

OWNERS = 'storaged/core/session/owners.c'
CLIENT = 'client/lib/core/ownership.c'
INFLIGHT = 'client/lib/core/inflight.c'

SIMULATED = {
    'owner-takes-from-living': (OWNERS, 'if (err == RFS_ERR_NO_SESSION) return grant', 'if (true) return grant'),
    'owner-any-token': (OWNERS, 'if (owner->token != a->command->target) return RFS_ERR_NOT_OWNER;',
                        'if (owner->token != a->command->target) return grant(a, a->command->target);'),
    'owner-ends-with-session': (OWNERS, 'owner->token != a->command->target', 'owner->session != a->command->session'),
    'owner-stop-keeps-session': (CLIENT, 'inflight->session.id = 0;', ''),
    'owner-quiet-in-flight': (CLIENT, 'call->mutation &&', 'false &&'),
    'owner-quiet-after-time-out': (CLIENT, 'inflight->session.given_up_seq != 0', 'false'),
}
TESTED = {
    'owner-older-session': (OWNERS, 'owner->session > a->command->session', 'false'),
    'owner-record-stays': ('storaged/core/session/orphans.c', 'owners_erase(a, inode->ino);', '(void)a;'),
}
CALLS = {
    'owner-stop-admits-calls': (INFLIGHT, 'if (inflight_bars(inflight, call)) return false;', ''),
    'owner-stop-keeps-calls': (INFLIGHT, 'if (!inflight_bars(inflight, call)) continue;', 'if (true) continue;'),
}

MUTANTS = SIMULATED | TESTED | CALLS
ASKED = dict.fromkeys(SIMULATED, ['--scenario', 'owners']) | dict.fromkeys(TESTED, 'storaged/core/session/owners_test')
ASKED |= dict.fromkeys(CALLS, 'client/lib/core/inflight_test')
