"""Rule V20: who may read the default window."""

ACCESS = 'storaged/core/snapshot/past_access.c'
PAST = 'storaged/core/snapshot/past.c'

MUTANTS = {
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
    'past-undo-point': (PAST, 'moment->name[0] && !moment->end_ns', 'moment->name[0]'),
    'past-kind-changed': (PAST, 'history_was_default(meta, moment->ts_ns)', 'history_is_default(meta)'),
    'past-forgotten': (PAST, 'moment->ts_ns < meta->history.since_ns', 'false'),
    'past-copy': ('storaged/core/tree/content.c', 'past_access_allow(past, &a->command->user,',
                  'past_access_allow(past, &(struct command_user){.uid = 0},'),
}

ASKED = {name: 'storaged/core/snapshot/past_access_test' for name in MUTANTS}
