"""Rules H10 and H11: quotas under holds; and H2 for default ACLs."""

RULES = 'storaged/core/session/reservations.c'
PRICES = 'storaged/core/record/reservation.c'
TREE = 'client/mount/core/deleg_tree.c'

CLUSTER = {
    # H10: reserved room is there for the core, and for nobody else.
    'reserve-taken': ('storaged/core/record/quota_usage.c',
                      'ledger.files += ledger.reserved.files;', ''),
    'reserve-twice': (RULES, 'ledger->files + reserved->files', 'ledger->files'),
    'reserve-unpaid': (RULES, 'price.grows && can_pay(a->kv, hold, &price);', 'price.grows;'),
    # H10: limits and borders stay as the holder knows them.
    'reserve-counting': (RULES, 'if (reservations_are_counting(a))', 'if (false)'),
    'reserve-foreign': (RULES, 'a->meta.quota_count > 0 && reservations_has', 'false && reservations_has'),
    'reserve-moved': (RULES, 'command->op != COMMAND_RENAME ||', 'true ||'),
    # H11: a reservation takes room from nobody for long.
    'reserve-kept': ('storaged/core/session/delegations.c',
                     'reservation_release_all(a->kv, hold);', ''),
    'reserve-unrecalled': (RULES, 'delegations_recall_one(a, hold);', ';'),
    'reserve-freed': ('storaged/core/record/quota_usage.c', 'ledger.reserved.hold_count > 0;',
                      'ledger.reserved.files > 0;'),
    'reserve-starves': (RULES, 'a->ts_ns < reserved->closed_until_ts_ns ||', ''),
}

HOLDER = {
    # H10: the holder pays at least what the change adds.
    'reserve-spent': (TREE, 'deleg_room_pay(&tree->room, &price);', ''),
    'reserve-inherited': (TREE, 'inode->quota = quota_of(tree, dir);', ''),
    'reserve-border': (TREE, 'if (crosses_border(tree, command))', 'if (false)'),
    'reserve-cut': (TREE, 'note_cut(tree, what->command);', ''),
    'reserve-acl': (PRICES, 'bytes + acl_inherited_bytes(kv, &inode, command->op)', 'bytes'),
    'reserve-chown': (PRICES, 'if (gives) add(', 'if (false) add('),
    # H2: new inodes inherit the default ACL.
    'reserve-traits': ('storaged/core/session/hold_terms.c',
                       'dir->traits = reader_u32le(&r);', 'reader_u32le(&r);'),
}

SIMULATED = {
    'reserve-skipped': ('client/mount/core/deleg_core_ops.c',
                        'return deleg_tree_lacks_room(core->tree, command, &change->lack);',
                        'return false;'),
    'reserve-idle': ('storaged/core/tree/quota.c',
                     '*awaited = number; return RFS_ERR_OK;', 'return RFS_ERR_DQUOT;'),
}

MUTANTS = CLUSTER | HOLDER | SIMULATED

ASKED: dict[str, object] = dict.fromkeys(CLUSTER, 'storaged/core/session/reservations_test')
ASKED.update(dict.fromkeys(HOLDER, 'storaged/core/session/deleg_tree_test'))
ASKED.update({name: ['--scenario', 'delegations'] for name in SIMULATED})
