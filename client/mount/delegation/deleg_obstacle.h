/* Tells the log why -o commit has no effect somewhere: each reason once in the
 * life of the mount. raftfs-mount(8) lists them. */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_OBSTACLE_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_OBSTACLE_H

#include "client/mount/core/deleg_core_acquire.h"
#include "client/mount/delegation/deleg_state.h"

/* Under the lock. ino: the directory or file that is being changed. */
void deleg_obstacle_tell(struct deleg_state *deleg,
			 enum deleg_core_obstacle obstacle, uint64_t ino);

#endif
