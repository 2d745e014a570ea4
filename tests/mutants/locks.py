"""Locks between nodes: the table, the state machine, and libraftfs."""

MUTANTS = {
    'lock-conflict': ('common/locktable.c',
                      'return overlap(a, b) && !same_owner(a, b) &&',
                      'return overlap(a, b) && a->owner != b->owner &&'),
    'lock-order': ('common/locktable.c',
                   'earlier->ticket < wanted->ticket &&',
                   'earlier->ticket < wanted->ticket && false &&'),
    'lock-lent': ('storaged/core/session/locks.c',
                  'if (record->borrower != 0) return recall(a, record);', ''),
    'lock-session-end': ('storaged/core/session/locks.c',
                         'locktable_drop_session(&record.table, session);',
                         ''),
    'lock-return-of-another': ('storaged/core/session/locks.c',
                               'record.borrower != session)',
                               'record.borrower == 0)'),
    'lock-linux-rules': ('storaged/core/session/locks.c',
                         'record->table.old_rules = rules != LINUX_RULES;',
                         'record->table.old_rules = rules != 0;'),
    'lock-reset-keeps': ('storaged/core/session/locks.c',
                         'locktable_drop_session(&record->table, session);',
                         ''),
    'lock-reset-stranger': ('storaged/core/session/locks.c',
                            'if (!locks_concern(a->kv, a->command->session, a->command->ino))',
                            'if (false)'),
    'lock-fence-file': ('client/lib/core/exchange.c',
                        'fences_get(fences, call->request.ino);',
                        'fences_get(fences, 0);'),
    'lock-fence-name': ('client/lib/core/exchange.c',
                        '!fences_any_shut(fences, call->checked_in))',
                        'true)'),
    'lock-doubt': ('client/lib/core/applock.c',
                   'if (err == RFS_ERR_UNKNOWN) doubt(step);', ''),
    'lock-fence': ('client/mount/file/write_cache.c',
                   '.fence = write->session,', ''),
}

ASKED = {name: 'storaged/core/session/locks_test' for name in MUTANTS}
ASKED['lock-fence'] = 'client/mount/file/write_cache_test'
for name in ('lock-fence-file', 'lock-fence-name', 'lock-doubt'):
    ASKED[name] = 'client/lib/filelock_test'
