"""Rule E9 for the object store: a full bucket, and a leader without the store."""

CATALOG = 'storaged/core/objects/catalog.c'
ORDERS = 'storaged/core/objects/commands_catalog.c'
STALL = 'storaged/core/objects/upload_stall.c'

MUTANTS = {
    'e9-never-freed': (ORDERS, 'op != CATALOG_OP_RELEASE', 'true'),
    'e9-last-checkpoint': (ORDERS, 'CATALOG_CHECKPOINTS : 1;', 'CATALOG_CHECKPOINTS : 0;'),
    'e9-late-release': (ORDERS, 'order.newest_id != stored.newest.id', 'false'),
    'e9-moved-chunk': (CATALOG, 'is_named = each.covers < dead->dead_index;', ';'),
    'e9-not-refused': ('storaged/objects/generation.c', 'if (must_make_room(gen)) {',
                       'if (must_make_room(gen) || gen->stored.count > 0) {'),
    'e9-brief-refusal': (STALL, 'span_ns / 2 >= interval_ns', 'span_ns > 0'),
    'e9-heir-unconfirmed': (STALL, 'if (can_upload && stall->heir != node)', 'if (node == 0)'),
    'e9-no-pause': (STALL, 'now_raw_ns + stall->pause_ns;', 'now_raw_ns;'),
}

TESTS = {STALL: 'storaged/core/objects/upload_stall_test'}
ASKED = {name: ['--scenario', 'objects'] if name == 'e9-not-refused'
         else TESTS.get(change[0], 'storaged/core/objects/commands_test') for name, change in MUTANTS.items()}
