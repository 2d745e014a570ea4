/* Drives core/deleg_core_acquire.h in the thread of the program that makes a
 * change.
 */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_ACQUIRE_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_ACQUIRE_H

#include "client/mount/core/deleg_core_acquire.h"
#include "client/mount/core/deleg_core_ops.h"
#include "client/mount/delegation/deleg_state.h"

/* Under the lock: the step DELEG_CORE_CHOOSE or DELEG_CORE_ACQUIRE. True: take
 * *goal. False: try the change again without it. */
bool deleg_acquire_choose(struct deleg_state *deleg, pid_t thread,
			  struct deleg_core_change *change,
			  enum deleg_core_step step,
			  struct deleg_core_goal *goal);

/* Without the lock. False: it is not delegated. Waits for changes under way
 * outside, for the cluster, and for leases of other clients. */
bool deleg_acquire_take(struct deleg_state *deleg, struct raftfs *fs,
			struct deleg_core_goal goal);

/* Without the lock: the step DELEG_CORE_ADOPT. */
void deleg_acquire_file(struct deleg_state *deleg, struct raftfs *fs,
			uint64_t ino);

/* Without the lock: a program opens or closes the directory (deleg_walk.h). */
void deleg_acquire_opened(struct deleg_state *deleg, struct raftfs *fs,
			  uint64_t dir, uint64_t handle);
void deleg_acquire_closed(struct deleg_state *deleg, uint64_t dir,
			  uint64_t handle);

/* Without the lock: a program looks at a directory, or is about to open it. If
 * it is changing a tree, the names are read once, for its listing and for its
 * changes. Both do nothing for other inodes. Not during a change. */
void deleg_acquire_met(struct deleg_state *deleg, struct raftfs *fs,
		       uint64_t ino);
void deleg_acquire_named(struct deleg_state *deleg, struct raftfs *fs,
			 uint64_t dir, const char *name);

/* Without the lock: more inode numbers, or the end of the delegation. */
void deleg_acquire_numbers(struct deleg_state *deleg, struct raftfs *fs);

/* Without the lock: the step DELEG_CORE_RESERVE. */
void deleg_acquire_room(struct deleg_state *deleg, struct raftfs *fs,
			struct deleg_core_change *change);

/* Under the lock. Logs why -o commit has no effect on the inode, each reason
 * once in the life of the mount. MOUNT.md lists the reasons. */
void deleg_acquire_log_obstacle(struct deleg_state *deleg,
				enum deleg_core_obstacle obstacle,
				uint64_t ino);

#endif
