/* The catalog of the object store, for tests of the core: its invariants, and
 * random orders that mostly fit its state. */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_TESTCATALOG_H
#define RAFTFS_TESTS_UNIT_STORAGED_TESTCATALOG_H

#include "common/prng.h"
#include "storaged/core/objects/commands.h"

#define TESTCATALOG_DATA_BYTES 256u

/* Fails the test unless chunks, places, objects, sets and counts agree. */
void testcatalog_check(struct kv *kv);

/* Fill in an order of command->op, which is CATALOG or OBJECT. command->data
 * will point into `data`. */
void testcatalog_draw(struct kv *kv, struct prng *prng, struct command *command,
		      uint8_t data[TESTCATALOG_DATA_BYTES]);

/* The next order on the shortest way to OFF, with node 1 as the only member.
 * False: the store is off. */
bool testcatalog_next_to_off(struct kv *kv, struct command *command);

#endif
