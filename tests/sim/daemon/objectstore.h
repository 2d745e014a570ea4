/* An object store in the place of storaged/bucket/bucket.h.
 *
 * While faults are on it is slow, is away for some seconds, and fails requests
 * that took effect or will do so a little later. It loses nothing.
 *
 *  object-immutable  no name is put twice with different content
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_OBJECTSTORE_H
#define RAFTFS_TESTS_SIM_DAEMON_OBJECTSTORE_H

#include "common/bytes.h"

/* data is NULL if there is no such object. Valid until the next event. */
struct bytes objectstore_find(const char *name);

/* Call before each deletion that takes effect. */
void objectstore_on_delete(void (*call)(void *ctx, const char *name),
			   void *ctx);

#endif
