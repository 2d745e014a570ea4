"""Locks between nodes: common/locktable.c and storaged/core/locks.c."""

MUTANTS = {
    'lock-conflict': ('common/locktable.c',
                      'return overlap(a, b) && !same_owner(a, b) &&',
                      'return overlap(a, b) && a->owner != b->owner &&'),
    'lock-order': ('common/locktable.c',
                   'earlier->ticket < wanted->ticket &&',
                   'earlier->ticket < wanted->ticket && false &&'),
    'lock-lent': ('storaged/core/locks.c',
                  'if (record->borrower != 0) return recall(a, record);', ''),
    'lock-session-end': ('storaged/core/locks.c',
                         'locktable_drop_session(&record.table, session);',
                         ''),
    'lock-return-of-another': ('storaged/core/locks.c',
                               'record.borrower != session)',
                               'record.borrower == 0)'),
    'lock-fence': ('client/mount/behind.c',
                   'session_fence(behind->session);', ''),
}

ASKED = {name: 'storaged/locks_test' for name in MUTANTS}
ASKED['lock-fence'] = 'client/behind_test'
