/* Decides which requests may overtake delegated changes that wait for free disk
 * space (H24). Only removals free space, so if they waited too, this mount
 * could never end the wait. */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_FULL_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_FULL_H

#include "client/mount/core/deleg_core.h"

enum deleg_core_full_step {
	/* Wait for the delegated changes, as usual. */
	DELEG_CORE_FULL_WAIT = 0,
	DELEG_CORE_FULL_PASS,
	DELEG_CORE_FULL_REFUSE, /* fail the request with NOSPC */
	/* Look up the request's name in the cluster, and call again with its
	 * inode. */
	DELEG_CORE_FULL_LOOK_UP,
};

/* Returns what to do with a request that waits for delegated changes after
 * deleg_core_barrier_begin(). Call it again at each DELEG_CORE_WAKE.
 * removed_ino is 0, except after DELEG_CORE_FULL_LOOK_UP: then it is the inode
 * that the lookup found. */
enum deleg_core_full_step
deleg_core_full_judge(struct deleg_core *core,
		      const DistributedFs__FileRequest *request, bool mutation,
		      uint64_t removed_ino);

#endif
