"""Mutants of the rules that keep a remote client inside its export."""

REMOTE = 'storaged/auth/remote.c'
EXPORT = 'storaged/core/auth/export.c'
PARTS = 'storaged/auth/remote_batch.c'
HOLDS = 'storaged/auth/remote_holds.c'

MUTANTS = {
    'remote-ticket': (REMOTE, 'ticket == sign(request, *ino, NULL)',
                      'ticket != 1'),
    'remote-parent': (REMOTE, 'asked->name.len = 1;', 'asked->name.len = 2;'),
    'remote-left': (REMOTE, '!export_contains(kv, request->root, &dir)',
                    'false'),
    'remote-any-op': (REMOTE, '!(rule_of(asked) & ALLOWED) ||', ''),
    'remote-read-only': (REMOTE, '(rule_of(asked) & CHANGES) ||', ''),
    'remote-receipt': (REMOTE, '!= sign(request, 0, receipt)', '== 0'),
    'remote-revoked': (REMOTE, 'identity_of(now) == remote->identity &&', ''),
    'remote-groups': (EXPORT, 'export_gid(users, reader_u32le(&r))',
                      'reader_u32le(&r)'),
    'remote-open': (EXPORT, 'export_uid(users, file->uid) == file->uid',
                    'true'),
    'remote-hold-rights': (REMOTE, 'command->op == COMMAND_HOLD_LEASED',
                           'false'),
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
    'remote-hold-overdue': (HOLDS, '> REMOTE_HOLDS_RETURN_NS', '< 0'),
    'remote-hold-turn': (HOLDS, '<= REMOTE_HOLDS_PAUSE_NS', '<= 0'),
}

ASKED = {name: 'storaged/auth/remote_test' for name in MUTANTS}
