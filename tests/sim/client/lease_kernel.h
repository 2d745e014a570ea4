/* A model of how the kernel caches the names and attributes of one FUSE mount.
 * It follows the kernel's behaviour as MOUNT.md describes it.
 *
 * A cached item's timeout runs by the raw clock of the mount's host, from the
 * moment when the kernel takes the reply. So timeouts stand still in a suspend,
 * and go on when the mount is stopped or dead. When a cached item is dropped,
 * replies that are under way for it are not cached.
 *
 * The model checks the invariant `stale-kernel`: cached attributes that have
 * not timed out are up to date. So are the cached names of a directory whose
 * attributes have not timed out.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LEASE_KERNEL_H
#define RAFTFS_TESTS_SIM_CLIENT_LEASE_KERNEL_H

#include "tests/sim/client/lease_truth.h"

/* The attributes of an inode. `ino` is the mount's number for the inode, or 0
 * if the name that was looked up does not exist. */
struct lease_attr {
	uint64_t ino;
	uint64_t version;
	uint32_t mode;
	uint32_t nlink;
};

struct lease_kernel_item {
	struct table_link link; /* used only for cached attributes */
	struct lease_attr attr; /* for a name, only attr.ino is used */
	int64_t until_raw_ns;
	/* The value of lease_kernel.stamp when this item was last dropped or
	 * moved. */
	uint64_t stamp;
};

struct lease_kernel {
	struct lease_truth *truth;
	const struct port *port;
	const char *name;
	/* True for a mount on a host that is no node. Such a mount sees the
	 * test tree's top directory as inode 1. */
	bool remote;
	/* A counter that rises when a cached item is dropped or moved. A
	 * request notes it when it begins. */
	uint64_t stamp;
	struct table inodes;
	struct lease_kernel_item names[LEASE_PLACES];
	/* True while a change of the directory's names holds its lock. */
	bool is_locked[LEASE_DIRS];
};

/* lease_kernel_dir() returns the mount's inode number for the test directory
 * with index `dir`. lease_kernel_true_ino() converts an inode number of the
 * mount to the cluster's. */
uint64_t lease_kernel_dir(const struct lease_kernel *kernel, uint32_t dir);
uint64_t lease_kernel_true_ino(const struct lease_kernel *kernel, uint64_t ino);

/* Return the cached attributes of an inode, or the cached entry of the name
 * with the number `place`. Both return NULL if the kernel has no valid item,
 * and must ask the mount. */
const struct lease_attr *lease_kernel_attr(const struct lease_kernel *kernel,
					   uint64_t ino);
const struct lease_attr *lease_kernel_name(const struct lease_kernel *kernel,
					   uint32_t place);

/* Cache the reply to a request. `stamp` is the value that kernel->stamp had
 * when the request began. */
void lease_kernel_take_attr(struct lease_kernel *kernel, uint64_t stamp,
			    const struct lease_attr *attr, int64_t timeout_ns);
void lease_kernel_take_name(struct lease_kernel *kernel, uint64_t stamp,
			    uint32_t place, uint64_t ino, int64_t timeout_ns);

void lease_kernel_drop_attr(struct lease_kernel *kernel, uint64_t ino);
void lease_kernel_drop_name(struct lease_kernel *kernel, uint32_t place);
/* Records a successful rename between the names with the numbers `from` and
 * `to`. The cache timeouts move with the names. */
void lease_kernel_move(struct lease_kernel *kernel, uint32_t from, uint32_t to,
		       bool exchange);

/* Checks that all valid items in the kernel's cache are up to date (the
 * invariant `stale-kernel`). `session` is the mount's session; its own
 * delegations are ignored. */
void lease_kernel_check(struct lease_kernel *kernel, uint64_t session);

#endif
