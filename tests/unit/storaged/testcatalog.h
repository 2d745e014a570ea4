/* The catalog of the object store, for tests of the core: its invariants, and
 * random commands that mostly fit its state. */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_TESTCATALOG_H
#define RAFTFS_TESTS_UNIT_STORAGED_TESTCATALOG_H

#include "common/prng.h"
#include "storaged/core/objects/commands.h"

#define TESTCATALOG_DATA_BYTES 256u

/* Fails the test unless chunks, places, objects, sets and counts agree. */
void testcatalog_check(struct kv *kv);

/* Fills in a random operation for command->op, which must be CATALOG or OBJECT.
 * command->data will point into `data`. */
void testcatalog_draw(struct kv *kv, struct prng *prng, struct command *command,
		      uint8_t data[TESTCATALOG_DATA_BYTES]);

/* Fills in the next command on the shortest way to CATALOG_OFF, with node 1 as
 * the only member. Returns false if the object store is off. */
bool testcatalog_next_to_off(struct kv *kv, struct command *command);

#endif
