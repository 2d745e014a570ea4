"""Mutants of the rules that keep a remote client inside its export."""

REMOTE = 'storaged/auth/remote.c'
EXPORT = 'storaged/core/auth/export.c'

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
}

ASKED = {name: 'storaged/auth/remote_test' for name in MUTANTS}
