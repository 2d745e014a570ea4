"""The local copies of chunks that are in the object store, and the writers."""

CACHE = 'storaged/data/cache.c'
ROOM = 'storaged/core/objects/room.c'

BY_TEST = {
    'storaged/data/eviction_test': {
        'cache-evicts-unasked': (CACHE, '!catalog_may_evict(kv, copy->chunk) ||', ''),
        'cache-evicts-in-outage': (CACHE, '|| !store_probe_is_good(cache->deps.objects->store_probe)', ''),
        'cache-trusts-old-look': (CACHE, 'is_proven && store_answers', 'is_proven && (store_answers || kv)'),
        'cache-forgets-open-object': (CACHE, 'cache->open[cache->open_count++] = object.id; else',
                                      'continue; else'),
        'cache-ignores-use': (CACHE, 'if (copy != NULL) table_move_last(&cache->copies, copy);',
                              '(void)copy;'),
    },
    'storaged/core/objects/room_test': {
        'room-fails-while-moving': (ROOM, 'now_raw_ns - room->moved_raw_ns < ROOM_STALL_NS',
                                    'false'),
        'room-waits-for-ever': (ROOM, 'if (room->is_full) return ROOM_NO;', ''),
        'room-fails-on-slow-link': (ROOM, 'room->awaits_upload && is_nearly_full(room)',
                                    'false && is_nearly_full(room)'),
        'room-awaits-repetitions': (ROOM, 'if (still_ns < ROOM_STALL_NS)', ''),
        'room-stall-is-not-slow': (ROOM, 'now_raw_ns < room->next_write_raw_ns', 'false'),
    },
    'client/lib/core/exchange_test': {
        'room-wait-times-out': ('client/lib/core/inflight.c', 'if (call->request.data.len > 0 ||', 'if ('),
    },
}

MUTANTS = {name: mutant for mutants in BY_TEST.values() for name, mutant in mutants.items()}
ASKED = {name: test for test, mutants in BY_TEST.items() for name in mutants}
