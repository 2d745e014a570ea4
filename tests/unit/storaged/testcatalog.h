/* Test helpers for the catalog, the replicated records of what the object store
 * holds. They check its invariants, and draw random commands that mostly fit
 * its state. */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_TESTCATALOG_H
#define RAFTFS_TESTS_UNIT_STORAGED_TESTCATALOG_H

#include "common/prng.h"
#include "storaged/core/objects/commands.h"

#define TESTCATALOG_DATA_BYTES 256u

/* Fails the test unless the catalog's records agree with each other: chunks,
 * their locations in objects, objects, sets and counts. */
void testcatalog_check(struct kv *kv);

/* Fills in a random operation for command->op, which must be CATALOG or OBJECT.
 * command->data will point into `data`. */
void testcatalog_draw(struct kv *kv, struct prng *prng, struct command *command,
		      uint8_t data[TESTCATALOG_DATA_BYTES]);

/* Turning the object store off (CATALOG_OFF) takes several commands. This fills
 * in the next one, assuming that node 1 is the only member. Returns false if
 * the object store is off already. */
bool testcatalog_next_to_off(struct kv *kv, struct command *command);

#endif
