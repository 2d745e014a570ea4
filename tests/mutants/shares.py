"""Rules F53 and F54, and SQLite's exception from F51: locks that cost no message."""

LOCKS = 'storaged/core/session/locks.c'
LOCKFILE = 'client/mount/core/lockfile.c'
PROGRAMS = 'storaged/core/session/program_locks.c'
PROGRAM = 'client/mount/core/program_lock.c'

SIMULATED = {
    # F53
    'share-then-borrow': (LOCKS, '|| record.sharer_count > 0 ||', '||'),
    'share-grants-exclusive': (LOCKFILE, 'return !lock->exclusive && walindex_kind_of(lock) == WALINDEX_NONE;',
                               'return walindex_kind_of(lock) == WALINDEX_NONE;'),
    # F54
    'program-not-asked': (PROGRAMS, 'has_rival |= !breaks;', ''),
    'program-idle-refuses': (PROGRAMS, 'if (other.index > asked_index)', 'if (other.index > 0)'),
    'program-outlives-session': (LOCKS, '|| program_locks_any(a->kv, session)', ''),
    'program-released-but-held': (PROGRAM, 'lock->held = PROGRAM_UNUSED; lock->is_wanted = false; lock->may_be_held = false;',
                                  'lock->is_wanted = false; lock->may_be_held = false;'),
    'program-broken-at-once': (PROGRAM, '>= PROGRAM_SILENCE_NS)', '>= 0)'),
}

CLUSTER = {
    'share-hides-from-test': (LOCKS, '(record->sharer_count > 0 && wanted->exclusive)', '(false && wanted->exclusive)'),
    'share-not-recalled': (LOCKS, 'return command->flags != COMMAND_LOCK_RELEASE && lock->exclusive;', 'return false;'),
    'share-beside-exclusive': (LOCKS, 'if (!is_all_shared(&record->table) ||', 'if ('),
    'share-starves-writer': (LOCKS, '|| record->recalled ||', '||'),
    'share-recalls-one': (LOCKS, 'is_shared ? record->sharer_count : 1;', '1;'),
    'share-reset-borrows': (LOCKS, '&& !others_share;', ';'),
}

CLAIMS = {
    'share-unclaimed': (LOCKS, 'if (record->sharer_count > 0) lock_claims_note(', 'if (false) lock_claims_note('),
    'share-beside-claim': (LOCKS, 'LOCKS_SHARERS_MAX || lock_claims_exist(a->kv, ino))', 'LOCKS_SHARERS_MAX)'),
}

FILE = {
    'share-grants-index': (LOCKFILE, 'return !lock->exclusive && walindex_kind_of(lock) == WALINDEX_NONE;',
                           'return !lock->exclusive;'),
    'share-saved': (LOCKFILE, '? LOCKFILE_BORROWED : LOCKFILE_CLUSTER;', '? LOCKFILE_BORROWED : file->mode;'),
    'wal-commits': (LOCKFILE, '(!sends || is_wal_transaction(file, range))', '(!sends && !is_wal_transaction(file, range))'),
    'wal-without-connection': (LOCKFILE, '&& held != NULL && !held->exclusive && walindex_kind_of(held) == WALINDEX_SQLITE',
                               '&& (held != NULL || true)'),
}

PROGRAM_CLUSTER = {
    'program-confirmed-broken': (PROGRAMS, 'if (other.index > asked_index)', 'if (false)'),
    'program-never-broken': (PROGRAMS, 'if (breaks) save(', 'if (false) save('),
    'program-silent-again': (PROGRAMS, '|| is_silent(a->kv, &other)', '|| (is_silent(a->kv, &other) && false)'),
    'program-silent-for-ever': (PROGRAMS, '&& other.index > lock->index', ''),
}

PROGRAM_MOUNT = {
    'program-no-grace': (PROGRAM, 'err == RFS_ERR_LOCKED && attempt->was_refused', 'err == RFS_ERR_LOCKED'),
    'program-each-commits': (PROGRAM, 'pace->spent_raw_ns = spent_ns;', ''),
}

MUTANTS = SIMULATED | CLUSTER | CLAIMS | FILE | PROGRAM_CLUSTER | PROGRAM_MOUNT
ASKED: dict[str, object] = dict.fromkeys(SIMULATED, ['--scenario', 'locks'])
ASKED |= dict.fromkeys(CLUSTER, 'storaged/core/session/locks_test')
ASKED |= dict.fromkeys(CLAIMS, 'storaged/core/session/lock_claims_test')
ASKED |= dict.fromkeys(FILE, 'client/mount/core/lockfile_test')
ASKED |= dict.fromkeys(PROGRAM_CLUSTER, 'storaged/core/session/program_locks_test')
ASKED |= dict.fromkeys(PROGRAM_MOUNT, 'client/mount/core/program_lock_test')
