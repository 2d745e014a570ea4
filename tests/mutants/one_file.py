"""Rules F50, Q4 and X8, and the lock file of LMDB."""

CONTENT = 'storaged/core/tree/content.c'
LOCKFILE = 'client/mount/core/lockfile.c'

BY_TEST = {
    'storaged/core/session/file_holds_test': {
        'late-stamp-hides-write': (CONTENT, 'stamp_ns > inode->ctime_ns &&', ''),
        'late-stamp-in-old-log': (CONTENT, 'a->command->keeps_times &&', ''),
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
