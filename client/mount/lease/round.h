/* One round of a gate (gate.h): compares the lent names of a directory with the
 * cluster's, and makes the kernel drop those that have changed.
 *
 * Unchanged names are never dropped: that would detach the mounts on them, and
 * let getcwd(3) fail.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_ROUND_H
#define RAFTFS_CLIENT_MOUNT_LEASE_ROUND_H

#include "client/mount/lease/leases.h"

struct round {
	struct lessee_look look; /* of the directory */
	uint64_t name_count;	 /* that it had then */
	bool compares;		 /* false: only an own change is waited for */
};

/* Without the lock. Blocks for the cluster, and for the directory's lock.
 * False: the names could not be compared. */
bool round_run(struct leases *leases, struct lent_dir *dir,
	       const struct round *round);

#endif
