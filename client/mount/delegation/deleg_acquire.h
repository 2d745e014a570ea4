/* Drives core/holder_acquire.h in the thread of the program that makes a
 * change.
 */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_ACQUIRE_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_ACQUIRE_H

#include "client/mount/core/holder_ops.h"
#include "client/mount/delegation/deleg_state.h"

/* Under the lock: this change is about to go outside. Returns the directory
 * that should be held first; 0: none. */
uint64_t deleg_acquire_choose(struct deleg_state *hold,
			      const struct command *command);

/* Without the lock. False: it is not held. Waits for changes under way outside,
 * and for the cluster; for no other client. */
bool deleg_acquire_take(struct deleg_state *hold, uint64_t dir);

/* Without the lock: more inode numbers, or the end of the hold. */
void deleg_acquire_numbers(struct deleg_state *hold);

/* Without the lock: the step HOLDER_RESERVE. */
void deleg_acquire_room(struct deleg_state *hold, struct holder_change *change);

#endif
