/* Changes made through this mount, which keep its lease (rule K12,
 * MOUNT.md). The kernel must drop the attributes concerned before another
 * host can see the change, and gets none lent until the change has ended.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_OWN_H
#define RAFTFS_CLIENT_MOUNT_LEASE_OWN_H

#include "client/mount/lease/lend.h"

/* Follow the commands that libraftfs sends. Writes and batches also leave the
 * mount in the background, long after the reply to their FUSE request. */
void own_before_command(struct leases *leases, const struct call *call);
void own_after_command(struct leases *leases, const struct call *call);

#define OWN_HASHES_MAX 6u

/* A FUSE request that changes something. It covers what libraftfs does not see:
 * changes under a delegation, buffered writes, and the inodes that names mean.
 * All fields are private. */
struct own {
	struct leases *leases;
	uint64_t ino;		     /* 0: none */
	struct lent_place places[2]; /* dir 0: none. Two are a rename */
	bool unnames;		     /* the names may exist */
	bool exchanges;
	bool makes; /* the reply has the entry of a new inode */
	pid_t thread;
	uint64_t hashes[OWN_HASHES_MAX];
	size_t hash_count;
	unsigned int phase;
	uint64_t tick;
	uint64_t numbers; /* of the lent names, at the end of the change */
	struct lend lend;
};

/* A mount with a lease calls these three in this order, also after an error.
 * The command's names are C strings, and are borrowed until the last call. */

/* Stops the lending of what the command changes. An error: the names could not
 * be looked up, and the request must fail. */
RFS_MUST_USE enum rfs_err own_begin(struct own *own, struct raftfs *fs,
				    struct leases *leases,
				    const struct command *command,
				    const struct request_info *request);

/* Ends the change, before its reply. If it has made an inode, that has *attr,
 * and *entry gets the timeouts that the lease allows. */
struct fuse_entry_param;
void own_end(struct own *own, enum rfs_err err, const struct raftfs_attr *attr,
	     struct fuse_entry_param *entry);

/* Ends the change of the names, after the reply. */
void own_replied(struct own *own);

#endif
