"""Rule Q10: a quota refuses nothing that a mount has accepted, and what it takes is bounded."""

CONVERT = 'storaged/request/convert.c'
DEBTS = 'storaged/core/record/overdraft.c'
QUOTA = 'storaged/core/tree/quota.c'

BY_TEST = {
    'storaged/core/record/overdraft_test': {
        'overdraft-refused': (DEBTS, 'a->command->flags & COMMAND_ACCEPTED', 'false'),
        'overdraft-for-all': (DEBTS, 'a->command->flags & COMMAND_ACCEPTED', 'true'),
        'overdraft-old-format': ('storaged/core/command.c', 'if (command->flags & COMMAND_OVERDRAFT)', 'if (false)'),
        'overdraft-unmetered': (DEBTS, 'a->command->flags & COMMAND_METERED', 'false'),
        'overdraft-unbooked': ('storaged/core/machine.c', 'overdraft_book(a);', ';'),
        'overdraft-one-sender': (DEBTS, 'if (a->overdraft.is_metered)', 'if (false)'),
        'overdraft-any-senders': (DEBTS, '.count < OVERDRAFT_SENDERS_MAX', '.count < UINT32_MAX'),
        'overdraft-forgiven': (DEBTS, '.is_first = fits(ledger, unit, 0)', '.is_first = true'),
        'overdraft-never-forgiven': (DEBTS, 'forget(a->kv, draw->account);', ';'),
        'overdraft-chown': (QUOTA, 'return a->hold != 0 ?', 'return true ?'),
        'overdraft-moved-in': (QUOTA, 'overdraft_is_open(a->kv, parent->quota)', 'false'),
    },
    'storaged/core/session/reservations_test': {
        'overdraft-late-chown': (QUOTA, 'return a->hold != 0 ?', 'return false ?'),
        'overdraft-in-part': ('storaged/core/batch.c', '!(command->flags & COMMAND_OVERDRAFT) &&', ''),
        'overdraft-old-border': (QUOTA, 'from <= a->hold && to <= a->hold', 'false'),
        'overdraft-inner-border': (QUOTA, 'is_far_beyond(a->kv, from) ||', ''),
        'overdraft-left-counted': (QUOTA, '(quota || a->overdraft.is_allowed)', 'quota'),
    },
    'storaged/request/convert_test': {
        'overdraft-trusts-all': (CONVERT, 'is_trusted ? COMMAND_ACCEPTED', 'true ? COMMAND_ACCEPTED'),
        'overdraft-not-late': (CONVERT, '? command->flags & COMMAND_HOLD_LATE', '? false'),
        'overdraft-unmetered-pages': (CONVERT, 'request_is_mapped(request) &&', 'false &&'),
        'overdraft-by-client': (CONVERT, 'command->flags & COMMAND_OVERDRAFT', 'false'),
    },
    'client/mount/file/write_queue_test': {
        'overdraft-unmarked': ('client/lib/data.c', 'request->accepted = write->is_accepted;', ''),
        'overdraft-by-mapping': ('client/mount/file/files.c', 'write->is_mapped && verdict != HEADROOM_CACHE',
                                 'false'),
        'overdraft-joins-pages': ('client/mount/file/write_cache.c',
                                  '(SAVED_WRITE_NO_ROOM | SAVED_WRITE_MAPPED)', '0'),
    },
}

MUTANTS = {name: mutant for mutants in BY_TEST.values() for name, mutant in mutants.items()}
ASKED = {name: test for test, mutants in BY_TEST.items() for name in mutants}
