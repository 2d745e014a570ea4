/* A model of the kernel's cache of one mount, by the facts in MOUNT.md.
 *
 * Timeouts run by the raw clock of the mount's host from the moment when a
 * reply is taken. So they stand still in a suspend, and go on when the mount is
 * stopped or dead. Dropping a cached item voids the replies that are under way
 * for it.
 *
 * The invariant `stale-kernel`: attributes that are valid are the present ones,
 * and so are the valid names of a directory whose attributes are valid.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LEASE_KERNEL_H
#define RAFTFS_TESTS_SIM_CLIENT_LEASE_KERNEL_H

#include "tests/sim/client/lease_truth.h"

/* `ino` is the mount's number for the inode, or 0 if the name is absent. */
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
	uint64_t stamp; /* the kernel's stamp at its last change */
};

struct lease_kernel {
	struct lease_truth *truth;
	const struct port *port;
	const char *name;
	bool remote; /* A remote mount calls the first directory inode 1. */
	/* A counter that rises when a cached item is dropped or moved. A
	 * request notes it when it begins. */
	uint64_t stamp;
	struct table inodes;
	struct lease_kernel_item names[LEASE_PLACES];
	/* True while a change of the directory's names holds its lock. */
	bool is_locked[LEASE_DIRS];
};

/* The mount's number of a directory, and the cluster's number of an inode. */
uint64_t lease_kernel_dir(const struct lease_kernel *kernel, uint32_t dir);
uint64_t lease_kernel_true_ino(const struct lease_kernel *kernel, uint64_t ino);

/* Both return NULL if the kernel has no valid item, and must ask the mount. */
const struct lease_attr *lease_kernel_attr(const struct lease_kernel *kernel,
					   uint64_t ino);
const struct lease_attr *lease_kernel_name(const struct lease_kernel *kernel,
					   uint32_t place);

/* Cache the reply to a request that began at `stamp`. */
void lease_kernel_take_attr(struct lease_kernel *kernel, uint64_t stamp,
			    const struct lease_attr *attr, int64_t timeout_ns);
void lease_kernel_take_name(struct lease_kernel *kernel, uint64_t stamp,
			    uint32_t place, uint64_t ino, int64_t timeout_ns);

void lease_kernel_drop_attr(struct lease_kernel *kernel, uint64_t ino);
void lease_kernel_drop_name(struct lease_kernel *kernel, uint32_t place);
/* A rename has succeeded. The timeouts move with the names. */
void lease_kernel_move(struct lease_kernel *kernel, uint32_t from, uint32_t to,
		       bool exchange);

/* Check `stale-kernel`. `session` is the mount's; its own delegations are
 * ignored. */
void lease_kernel_check(struct lease_kernel *kernel, uint64_t session);

#endif
