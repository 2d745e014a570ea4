/* Requests that need not wait behind changes that wait for room (H24). The
 * cluster gets room only by removals, so the wait would have no exit here. */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_FULL_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_FULL_H

#include "client/mount/core/deleg_core.h"

enum deleg_core_full_step {
	DELEG_CORE_FULL_WAIT = 0, /* the barrier holds as usual */
	DELEG_CORE_FULL_PASS,
	DELEG_CORE_FULL_REFUSE,	 /* with NOSPC */
	DELEG_CORE_FULL_LOOK_UP, /* ask again, with the inode of its name */
};

/* For a request at the barrier; ask again at each DELEG_CORE_WAKE. removed_ino
 * is the cluster's answer to DELEG_CORE_FULL_LOOK_UP, or else 0. */
enum deleg_core_full_step
deleg_core_full_judge(struct deleg_core *core,
		      const DistributedFs__FileRequest *request, bool mutation,
		      uint64_t removed_ino);

#endif
