"""Mutants of the rules that keep a remote client inside its export."""

REMOTE = 'storaged/request/remote.c'
EXPORT = 'storaged/core/auth/export.c'
PARTS = 'storaged/request/remote_batch.c'
HOLDS = 'storaged/request/remote_holds.c'
FILTER = 'storaged/core/journal/journal_filter.c'
WATCHES = 'storaged/notify/watches.c'
QUOTAS = 'storaged/server/quotas.c'

MUTANTS = {
    'remote-ticket': (REMOTE, 'ticket == sign(request, *ino, NULL)',
                      'ticket != 1'),
    'remote-number-export': (REMOTE, 'request->root == INODE_ROOT &&', ''),
    'remote-number-squashed': (REMOTE, '!request->client->remote->users.squashes_root;',
                               'true;'),
    'remote-number-nameless': (REMOTE, 'asked->by_number && is_nameless', 'false && is_nameless'),
    'remote-parent': (REMOTE, 'asked->name.len = 1;', 'asked->name.len = 2;'),
    'remote-left': (REMOTE, '!export_contains(kv, request->root, &dir)',
                    'false'),
    'remote-any-op': (REMOTE, '!(rule_of(asked) & FILE_OP_REMOTE) ||', ''),
    'remote-read-only': (REMOTE, '(rule_of(asked) & FILE_OP_REMOTE_WRITES) ||', ''),
    'remote-receipt': (REMOTE, '!= sign(request, 0, receipt)', '== 0'),
    'remote-revoked': (REMOTE, 'strcmp(now->allow.path, old->allow.path) == 0 &&', ''),
    'remote-groups': (EXPORT, 'export_gid(users, reader_u32le(&r))',
                      'reader_u32le(&r)'),
    'remote-open': (EXPORT, 'export_uid(users, file->uid) == file->uid',
                    'true'),
    'remote-hold-rights': (REMOTE, 'if (command->op == COMMAND_HOLD)',
                           'if (false)'),
    'remote-part-user': (PARTS, '!export_admits(batch->users, &command->user) ||',
                         ''),
    'remote-part-open': (PARTS, 'command->user.writes &&', 'false &&'),
    'remote-part-chunk': (PARTS, 'return command->piece_count == 0;',
                          'return true;'),
    'remote-part-ticket': (PARTS, 'part->new_ino != 0 &&', 'false &&'),
    'remote-part-number': ('storaged/core/batch.c',
                           'is_remote(a->command) && !delegations_is_unused',
                           'false && !delegations_is_unused'),
    'remote-hold-left': (HOLDS, '|| parts->has_left', ''),
    'remote-hold-overdue': (HOLDS, ': REMOTE_HOLDS_RETURN_NS)', ': INT64_MAX)'),
    'remote-hold-turn': (HOLDS, '<= REMOTE_HOLDS_PAUSE_NS', '<= 0'),
    'remote-past-read': (REMOTE,
                         'remote_view_of(request, present, pastino_tag(ino)) != REMOTE_SEES',
                         'false'),
    'remote-past-other': (EXPORT, 'found == root;', 'found + root > 0;'),
    'remote-past-listed': ('storaged/server/snapshot_dirs.c',
                           'remote_view_of(a->request, &a->kv, moment->tag) == REMOTE_SEES',
                           'true'),
    'remote-watch-left': (FILTER, 'was_inside(sight, sight->dir, position) &&', ''),
    'remote-watch-path': (FILTER, 'if (!was_named(sight, dir, name, position))',
                          'if (!was_named(sight, dir, name, position) && false)'),
    'remote-watch-border': (WATCHES,
                            'journal_filter_confine(sight, &change, path, to);', ''),
    'remote-watch-session': (WATCHES, 'change.session = 0;', '(void)0;'),
    'remote-watch-root': (WATCHES, 'request->root <= INODE_ROOT', 'request->root > 0'),
    'remote-watch-user': (WATCHES, 'remote && asked->mounted ?', 'remote ?'),
    'remote-quota-list': (QUOTAS, 'else if (!is_named)', 'else if (!is_named && false)'),
    'remote-quota-left': (QUOTAS, '!export_has_quota(kv, request->root, ledger)',
                          'false'),
}

ASKED = {name: 'storaged/request/remote_test' for name in MUTANTS}
