/* A program that reads a tree asks the same question about each inode: for its
 * content, its link target or its extended attributes. At a miss, a remote
 * mount therefore asks that question for the leased inodes with the next
 * numbers too, in one *round* of parallel requests (rule K19, MOUNT.md). Files
 * that were made together have neighbouring numbers, and are listed in that
 * order.
 *
 * The answers only go into the cache, so a wrong guess changes no result.
 * core/appetite.h limits its cost. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_PREFETCH_H
#define RAFTFS_CLIENT_MOUNT_LEASE_PREFETCH_H

#include "client/mount/core/appetite.h"
#include "client/mount/lease/leases.h"

enum prefetch_kind {
	PREFETCH_FILES,
	PREFETCH_TARGETS,
	PREFETCH_XATTR_LISTS,
	PREFETCH_XATTRS,
	PREFETCH_KINDS,
};

/* All zero if the mount fetches nothing ahead. */
struct prefetch {
	struct leases *leases;
	pthread_mutex_t lock; /* protects the fields below */
	pthread_cond_t ended;
	bool has_round; /* one round runs at a time */
	struct appetite appetites[PREFETCH_KINDS];
	struct appetite_link link;
};

void prefetch_init(struct prefetch *prefetch, struct leases *leases);

/* Call before the cache gets a program's question about `ino`. `name` is that
 * of the extended attribute, or NULL. It may wait for a round, which takes 2 s
 * at most. Returns true if the cache probably has the answer. */
bool prefetch_values(struct prefetch *prefetch, struct raftfs *fs,
		     enum prefetch_kind kind, uint64_t ino, const char *name);

#endif
