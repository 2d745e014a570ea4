/* An object store in the place of storaged/bucket/bucket.h.
 *
 * While faults are on, it is slow, is away for some seconds, and fails requests
 * that took effect or will do so a little later. At times it is at its quota.
 * With --decay-objects, some new objects vanish, have wrong bytes, or fail for
 * good while the others work.
 *
 *  object-immutable  no name is put twice with different content
 *  object-repeat     O10: a PUT is repeated only with settings that are proven
 *                    to reach the right bucket
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_OBJECTSTORE_H
#define RAFTFS_TESTS_SIM_DAEMON_OBJECTSTORE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

/* Returns the bytes that were put under this name, even if a fault has damaged
 * the object since. `data` is NULL if there is no such object. The result is
 * valid until the next event. */
struct bytes objectstore_find(const char *name);

/* Returns true if the object exists, and a GET can return the bytes that were
 * put. */
bool objectstore_is_sound(const char *name);

/* Returns true if the object store, being at its quota, has refused the upload
 * of a checkpoint with an id above checkpoint_id. */
bool objectstore_refused_after(uint64_t checkpoint_id);

/* Simulates a wrong configuration: these nodes use an empty bucket that refuses
 * all changes. `nodes` has a bit for each node's index. */
void objectstore_mislead(uint32_t nodes);

/* Register `call`, which runs before each deletion that takes effect. */
void objectstore_on_delete(void (*call)(void *ctx, const char *name),
			   void *ctx);

#endif
