"""Rules V20, X10, X11 and W2: who may read the past."""

ACCESS = 'storaged/core/snapshot/past_access.c'
PAST = 'storaged/core/snapshot/past.c'
FILTER = 'storaged/core/journal/journal_filter.c'
ADMITTED = 'storaged/auth/admitted.c'

BY_TEST = {
    'past-owner-then': (ACCESS, 'return then->uid == who->uid &&', 'return'),
    'past-owner-now': (ACCESS, 'now.inode.uid == who->uid;', 'true;'),
    'past-only-directories': (ACCESS, '!inode_is(then, INODE_TYPE_DIR) ||', ''),
    'past-mode-now': (ACCESS, 'permissions_allow(now.kv, who, &now.inode, wanted))', 'wanted == 0)'),
    'past-last-version': (ACCESS, 'while (found_ns && (next_ns', 'while (!found_ns && (next_ns'),
    'past-moved': (ACCESS, 'now.inode.parent != then->parent', 'false'),
    'past-moved-above': (ACCESS, 'ino = dir.inode.parent;', 'ino = INODE_ROOT;'),
    'past-special': (ACCESS, 'if (is_special(&then))', 'if (is_special(&then) && ino == 0)'),
    'past-replaced-name': (ACCESS, 'now.ino == ino)', 'true)'),
    'past-closed-then': (ACCESS, 'then.uid != who->uid &&', 'false &&'),
    'past-undo-point': ('storaged/core/snapshot/moment.h', 'moment->name[0] && !moment->end_ns', 'moment->name[0]'),
    'past-kind-changed': (PAST, 'history_was_default(meta, moment->ts_ns)', 'history_is_default(meta)'),
    'past-forgotten': (PAST, 'moment->ts_ns < meta->history.since_ns', 'false'),
    'past-copy': ('storaged/core/tree/content.c', 'past_access_allow(past, &a->command->user,',
                  'past_access_allow(past, &(struct command_user){.uid = 0},'),
}

BY_SIMULATOR = {
    'past-any-reader': (ACCESS, 'return who->uid != 0 && past->is_private;', 'return who->uid == 1 && past->is_private;'),
    'past-all-private': (PAST, 'return !is_snapshot && history_was', 'return is_snapshot || history_was'),
    'past-window-cached': ('storaged/server/read.c', '&& moment_is_snapshot(&past.moment))', ')'),
    'past-has-path': ('storaged/server/snapshot_dirs.c', '? RFS_ERR_PERM', '? RFS_ERR_OK'),
    'past-before-admission': (ACCESS, 'past->moment.index < admitted_index', 'admitted_index == UINT64_MAX'),
    'past-early-versions': ('storaged/server/past_versions.c', 'remote_admitted_index(request, a->kv)', '0'),
    'past-same-section': (ADMITTED, 'writer_u32le(&w, client->anon_uid);', ''),
    'past-early-watch': ('storaged/notify/watches.c', 'return index ? journal_position(index, 0) : 0;', 'return index * 0;'),
    'past-watch-now': (FILTER, 'if (!is_listable(sight, path))', 'if (!is_listable(sight, path) && false)'),
    'past-watch-forgets': ('storaged/core/journal/journal_write.c', 'journal_forget(a->journal);', '(void)a;'),
}

MUTANTS = BY_TEST | BY_SIMULATOR
ASKED = {name: 'storaged/core/snapshot/past_access_test' if name in BY_TEST else ['--scenario', 'past']
         for name in MUTANTS}
