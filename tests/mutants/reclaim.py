"""Rules F49 and F51: locks go on unless they were taken, and an unlock sends everything."""

CLAIMS = 'storaged/core/session/lock_claims.c'
LOCKS = 'storaged/core/session/locks.c'
LOCKFILE = 'client/mount/core/lockfile.c'
EXCHANGE = 'client/lib/core/exchange.c'
LEASE = 'client/lib/core/session_lease.c'

SIMULATED = {
    # A lock that nobody took goes on.
    'claim-none': (LOCKS, 'if (leaves_claims(a->kv, session))', 'if (false)'),
    'claim-not-proposed': ('storaged/housekeeping.c', '.op = COMMAND_EXPIRE_CLAIMING,',
                           '.op = COMMAND_EXPIRE_KEEPING,'),
    'claim-ends-at-reclaim': (CLAIMS, '&& command_has_seq(a->command->op))', ')'),
    'heir-ignored': (LOCKFILE, 'if (file->heir <= file->session)', 'if (true)'),
    # A lock that another client took is lost.
    'claim-lists-nothing': (LOCKS, 'lock_claims_note(a, ino, &record->table);', ''),
    'claim-no-conflict': (CLAIMS, 'locktable_conflict(&claim.taken, &wanted->locks[i]) != NULL', 'false'),
    'heir-always': (LOCKFILE, 'if (file->heir <= file->session) {',
                    'file->heir = file->call.session; if (false) {'),
    # No mapped change stays behind.
    'heir-unwritten': (LOCKFILE, 'then(file, end_doubt); if (file->unwritten)', 'then(file, end_doubt); if (false)'),
    # F51
    'unlock-unsent': (LOCKFILE, 'sends = file->request->sends_first;', 'sends = false;'),
}

CLUSTER = {
    'claim-touched': (CLAIMS, '&& claim.taken.count > 0', '&& false'),
    'claim-lists-heir': (CLAIMS, 'table->locks[i].session != claim->heir &&', ''),
    'claim-lent': (LOCKS, 'sharer_count > 0 || lock_claims_exist(a->kv, ino))', 'sharer_count > 0)'),
    'claim-lent-by-reset': (LOCKS, '&& !lock_claims_exist(a->kv, a->command->ino)', ''),
    'claim-overflows': (CLAIMS, 'if (taken->count == LOCK_CLAIMS_LOCKS_MAX) return false;',
                        'if (taken->count == LOCK_CLAIMS_LOCKS_MAX) return true;'),
    'claim-shared-hides': (CLAIMS, '(wide->exclusive || !lock->exclusive)', 'true'),
    'claim-earlier-heir': (CLAIMS, '|| claim.heir > command->session', ''),
    'claim-repeated': (CLAIMS, 'if (claim.heir == command->session) return RFS_ERR_EXIST;', ''),
    'claim-of-stranger': (LOCKS, 'err = check_heir(a);', ';'),
    'claim-before-give-up': (LOCKS, 'give_up_ended(a, a->command->ino);', ''),
}

HEIRS = {
    'claim-pages-unguarded': (LOCKS, 'restate(a, &record, listed, is_untouched)', 'restate(a, &record, listed, false)'),
    'claim-living-borrower': (LOCKS, 'record.borrower != 0 && record.borrower != a->command->session', 'false'),
}

FILE = {
    'heir-second-qemu': (LOCKFILE, 'is_image_writer(&table->locks[i])', 'is_image_writer(&table->locks[i]) && false'),
    'heir-not-restated': (LOCKFILE, 'then(file, end_doubt);', 'file->in_doubt = false;'),
    'heir-not-awaited': (LOCKFILE, 'err != RFS_ERR_OK && err != RFS_ERR_NOT_OWNER', 'lockcall_is_outage(err)'),
}

# Few seeds have a write wait for the next session, because the fence of its file moves too.
FENCES = {
    'heir-fence-ends': (EXCHANGE, 'session_lease_continues(&inflight->session, call->fence)', 'false'),
    'heir-any-fence': (EXCHANGE, 'session_lease_continues(&inflight->session, call->fence)', 'true'),
    'heir-fence-of-locks': (EXCHANGE, '(exchange_changes_tree(call) &&', '('),
    'heir-fence-of-cache': (EXCHANGE, '&& !call->persists &&', '&&'),
    'heir-inherits-nothing': (LEASE, ': previous->latest_id;', ': 0;'),
    'heir-inherits-one': (LEASE, '? previous->inherits_from', '? previous->latest_id'),
    'heir-inherits-loss': (LEASE, '&& lease->inherits_from <= session', ''),
    'heir-forgets-loss': (LEASE, 'lease->inherits_from = 0;', ''),
}

MUTANTS = SIMULATED | CLUSTER | HEIRS | FILE | FENCES
ASKED: dict[str, object] = dict.fromkeys(SIMULATED, ['--scenario', 'locks'])
ASKED |= dict.fromkeys(CLUSTER, 'storaged/core/session/lock_claims_test')
ASKED |= dict.fromkeys(HEIRS, 'storaged/core/session/lock_heirs_test')
ASKED |= dict.fromkeys(FILE, 'client/mount/core/lockfile_test')
ASKED |= dict.fromkeys(FENCES, 'client/lib/core/exchange_test')
