/* Changes made through this mount, which keep its lease (rule K12,
 * LEASES.md). The kernel must drop the attributes concerned before another
 * host can see the change, and gets none lent until the change has ended.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_OWN_H
#define RAFTFS_CLIENT_MOUNT_LEASE_OWN_H

#include "client/mount/lease/leases.h"

/* Follow all changes that libraftfs sends, also in the background. */
void own_init(struct leases *leases);

#define OWN_HASHES_MAX 6u

/* A request that changes something. It covers what libraftfs does not see:
 * changes under a delegation, buffered writes, and the inodes that names mean.
 */
struct own {
	/* The caller's. */
	uint64_t ino;		     /* 0: none */
	struct lent_place places[2]; /* dir 0: none. Two are a rename */
	bool unnames;		     /* the names may exist */
	bool exchanges;
	bool makes; /* the reply has the entry of a new inode */
	pid_t thread;

	struct leases *leases;
	uint64_t hashes[OWN_HASHES_MAX];
	size_t hash_count;
	unsigned int phase;
	uint64_t tick;
};

/* The change ends with this thread's next reply, so *own must live until then.
 * An error: the names could not be looked up, and the request must fail. */
RFS_MUST_USE enum rfs_err own_begin(struct leases *leases, struct own *own);

#endif
