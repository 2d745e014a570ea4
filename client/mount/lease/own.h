/* Handles changes made through this mount, which do not recall its own lease
 * (rule K12, MOUNT.md). The kernel must drop the attributes concerned before
 * another host can see the change. They are not lent again until the change has
 * ended. */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_OWN_H
#define RAFTFS_CLIENT_MOUNT_LEASE_OWN_H

#include "client/mount/lease/lend.h"

/* Call these around each command that libraftfs sends. struct own is not
 * enough, because writes and batches also leave the mount in the background,
 * long after the reply to their FUSE request. */
void own_before_command(struct leases *leases, const struct call *call);
void own_after_command(struct leases *leases, const struct call *call);

#define OWN_HASHES_MAX 6u

/* A FUSE request that changes something. It covers what libraftfs does not see:
 * changes under a delegation, buffered writes, and the inodes to which the
 * changed names refer. All fields are private. */
struct own {
	struct leases *leases;
	uint64_t ino; /* the changed inode; 0 if there is none */
	/* The changed names; `dir` is 0 in an unused entry. A rename uses
	 * both. */
	struct lent_place places[2];
	/* The names may exist, so their inodes may change too. */
	bool unnames;
	bool exchanges;
	bool makes; /* the reply has the entry of a new inode */
	pid_t thread;
	uint64_t hashes[OWN_HASHES_MAX];
	size_t hash_count;
	unsigned int phase;
	uint64_t tick;
	/* The value of lent_names.numbers at the end of the change. */
	uint64_t numbers;
	struct lend lend;
};

/* A mount with a lease calls the next three functions in this order, also after
 * an error. The command's names must be C strings, and stay valid until the
 * last call. */

/* Stops the lending of what the command changes. Returns an error if the names
 * could not be looked up; the request must then fail. */
RFS_MUST_USE enum rfs_err own_begin(struct own *own, struct raftfs *fs,
				    struct leases *leases,
				    const struct command *command,
				    const struct request_info *request);

/* Ends the change; call it before the reply. If the change has created an
 * inode, *attr has its attributes, and *entry receives the timeouts that the
 * lease allows. */
struct fuse_entry_param;
void own_end(struct own *own, enum rfs_err err, const struct raftfs_attr *attr,
	     struct fuse_entry_param *entry);

/* Ends the change of the names, after the reply. */
void own_replied(struct own *own);

#endif
