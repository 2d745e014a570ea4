/* Acquires directory delegations by the steps of core/deleg_core_acquire.h.
 * This runs in the FUSE worker that serves a program's change. */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_ACQUIRE_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_ACQUIRE_H

#include "client/mount/core/deleg_core_acquire.h"
#include "client/mount/core/deleg_core_ops.h"
#include "client/mount/delegation/deleg_state.h"

/* Handles the step DELEG_CORE_CHOOSE or DELEG_CORE_ACQUIRE; call it with
 * deleg->lock held. Returns true if the caller should acquire *goal. After
 * false, try the change again without acquiring. */
bool deleg_acquire_choose(struct deleg_state *deleg, pid_t thread,
			  struct deleg_core_change *change,
			  enum deleg_core_step step,
			  struct deleg_core_goal *goal);

/* Acquires the directory in `goal`, and returns false if that directory is not
 * delegated afterwards. Call it without deleg->lock. It waits for changes that
 * are under way outside the delegation, for the cluster, and for leases of
 * other clients. */
bool deleg_acquire_take(struct deleg_state *deleg, struct raftfs *fs,
			struct deleg_core_goal goal);

/* Begins a delegation without inodes (the step DELEG_CORE_BEGIN). Call it
 * without deleg->lock. */
void deleg_acquire_nothing(struct deleg_state *deleg, struct raftfs *fs);

/* Copies the attributes of a file in a delegated directory from the cluster
 * into the mount's copy (the step DELEG_CORE_ADOPT). Call it without
 * deleg->lock. */
void deleg_acquire_file(struct deleg_state *deleg, struct raftfs *fs,
			uint64_t ino);

/* Report that a program opens or closes a directory, which helps to recognise
 * that it walks a whole tree (deleg_walk.h). Call them without deleg->lock. */
void deleg_acquire_opened(struct deleg_state *deleg, struct raftfs *fs,
			  uint64_t dir, uint64_t handle);
void deleg_acquire_closed(struct deleg_state *deleg, uint64_t dir,
			  uint64_t handle);

/* Report that a program looks at a directory, or is about to open it. If that
 * program is changing a tree, the directory is acquired now, so that one
 * listing serves both the program and the delegation. Both functions do nothing
 * for other inodes. Call them without deleg->lock, and not during a change. */
void deleg_acquire_met(struct deleg_state *deleg, struct raftfs *fs,
		       uint64_t ino);
void deleg_acquire_named(struct deleg_state *deleg, struct raftfs *fs,
			 uint64_t dir, const char *name);

/* Gets more inode numbers, or ends the delegation if that fails. Call it
 * without deleg->lock. */
void deleg_acquire_numbers(struct deleg_state *deleg, struct raftfs *fs);

/* Reserves room in a quota for the change (the step DELEG_CORE_RESERVE). Call
 * it without deleg->lock. */
void deleg_acquire_room(struct deleg_state *deleg, struct raftfs *fs,
			struct deleg_core_change *change);

#endif
