"""Rules F50, Q4 and X8, and the lock file of LMDB."""

CONTENT = 'storaged/core/tree/content.c'
LAPSED = 'storaged/core/session/lapsed.c'
LOCKFILE = 'client/mount/core/lockfile.c'

BY_TEST = {
    'storaged/core/session/file_holds_test': {
        'late-stamp-hides-write': (CONTENT, 'stamp_ns > inode->ctime_ns &&', ''),
        'late-stamp-in-old-log': (CONTENT, 'a->command->keeps_times &&', ''),
    },
    'storaged/core/session/delegations_test': {
        'late-times-not-of-owners': ('storaged/core/session/hold_dirs.c', 'traits & HOLD_TIMED',
                                     'traits & HOLD_GUARDING'),
    },
    'client/mount/file/files_test': {
        'refused-file-stops-mount': ('client/mount/file/files.c', '!is_refusal &&', ''),
    },
    'client/mount/core/lockfile_test': {
        'lmdb-joins-dead-mount': (LOCKFILE, 'file->is_byte_0_foreign = true;', ';'),
        'lmdb-joins-new-file': (LOCKFILE, 'return ask(file, LOCKCALL_READ_MAGIC, NULL, read_after_grant);', ';'),
    },
}

MUTANTS = {name: mutant for mutants in BY_TEST.values() for name, mutant in mutants.items()}
ASKED: dict[str, object] = {name: test for test, mutants in BY_TEST.items() for name in mutants}

IN_DELEGATIONS = {
    'late-times-forgotten': (LAPSED, '.began_file_ns = hold->began_file_ns,', ''),
    'late-times-unbounded': (LAPSED, 'MIN(began_ns, now_file_ns) - LAPSED_TIME_MARGIN_NS', '0'),
    'refusal-stops-holder': ('client/mount/core/resend.c', 'return !is_passing(err) &&', 'return false &&'),
}
MUTANTS |= IN_DELEGATIONS
ASKED |= dict.fromkeys(IN_DELEGATIONS, ['--scenario', 'delegations'])
