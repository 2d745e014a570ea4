/* Keeps the kernel's cache right during changes that are made through this
 * mount (rule K12, MOUNT.md). The cluster does not take the mount's lease back
 * for these. So the mount itself makes the kernel drop the affected attributes,
 * before another host can see the change. The kernel may not cache them again
 * until the change has ended. */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_OWN_H
#define RAFTFS_CLIENT_MOUNT_LEASE_OWN_H

#include "client/mount/lease/lend.h"

/* Call these around each command that libraftfs sends, so that the kernel
 * caches no attributes that the command changes. own_begin() is not enough:
 * cached changes are also sent in the background, long after the reply to their
 * FUSE request. */
void own_before_command(struct leases *leases, const struct call *call);
void own_after_command(struct leases *leases, const struct call *call);

#define OWN_HASHES_MAX 6u

/* Tracks one FUSE request that changes something. It covers what libraftfs does
 * not see: changes that the mount makes locally under a directory delegation,
 * buffered writes, and the inodes to which the changed names refer. All fields
 * are private. */
struct own {
	struct leases *leases;
	uint64_t ino; /* the changed inode; 0 if there is none */
	/* The changed names; `dir` is 0 in an unused entry. A rename uses
	 * both. */
	struct lent_place places[2];
	/* The change removes or replaces the names in `places`, so the inodes
	 * that have these names may change too. */
	bool unnames;
	bool exchanges;
	bool makes; /* the reply has the entry of a new inode */
	pid_t thread;
	uint64_t hashes[OWN_HASHES_MAX];
	size_t hash_count;
	unsigned int phase;
	uint64_t tick;
	/* The value of the event counter lent_names.numbers when the change
	 * ended. own_replied() uses it to tell this change from later ones. */
	uint64_t numbers;
	struct lend lend;
};

/* A mount with a lease calls the next three functions in this order, also after
 * an error. The command's names must be C strings, and stay valid until the
 * last call. */

/* Stops the kernel from caching the attributes and names that the command
 * changes. Returns an error if the names could not be looked up; the request
 * must then fail. */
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

/* Call after the reply is written. Lets the GETATTR requests continue that wait
 * for this change of names. */
void own_replied(struct own *own);

#endif
