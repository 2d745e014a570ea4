/* A model of the kernel's cache of one mount, by the facts in MOUNT.md.
 *
 * Timeouts run by the raw clock of the mount's host from the moment when a
 * reply is taken. So they stand still in a suspend, and go on when the mount is
 * stopped or dead. A drop voids the replies that are under way.
 *
 * The invariant `stale-kernel`: attributes that are valid are the present ones,
 * and so are the valid names of a directory whose attributes are valid.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LEASE_KERNEL_H
#define RAFTFS_TESTS_SIM_CLIENT_LEASE_KERNEL_H

#include "tests/sim/client/lease_truth.h"

/* As the mount numbers inodes. ino 0: the name is absent. */
struct lease_attr {
	uint64_t ino;
	uint64_t version;
	uint32_t mode;
	uint32_t nlink;
};

struct lease_kernel_item {
	struct table_link link; /* of attributes */
	struct lease_attr attr; /* of a name only ino counts */
	int64_t until_raw_ns;
	uint64_t stamp; /* of its last change */
};

struct lease_kernel {
	struct lease_truth *truth;
	const struct port *port;
	const char *name;
	bool remote;	/* it calls the first directory inode 1 */
	uint64_t stamp; /* a request notes it when it begins */
	struct table inodes;
	struct lease_kernel_item names[LEASE_PLACES];
	bool is_locked[LEASE_DIRS]; /* by a change of its names */
};

/* The mount's number of a directory, and the cluster's number of an inode. */
uint64_t lease_kernel_dir(const struct lease_kernel *kernel, uint32_t dir);
uint64_t lease_kernel_true_ino(const struct lease_kernel *kernel, uint64_t ino);

/* NULL: it must be asked for. */
const struct lease_attr *lease_kernel_attr(const struct lease_kernel *kernel,
					   uint64_t ino);
const struct lease_attr *lease_kernel_name(const struct lease_kernel *kernel,
					   uint32_t place);

/* Of a reply to a request that began at `stamp`. */
void lease_kernel_take_attr(struct lease_kernel *kernel, uint64_t stamp,
			    const struct lease_attr *attr, int64_t timeout_ns);
void lease_kernel_take_name(struct lease_kernel *kernel, uint64_t stamp,
			    uint32_t place, uint64_t ino, int64_t timeout_ns);

void lease_kernel_drop_attr(struct lease_kernel *kernel, uint64_t ino);
void lease_kernel_drop_name(struct lease_kernel *kernel, uint32_t place);
/* A rename has succeeded. The timeouts move with the names. */
void lease_kernel_move(struct lease_kernel *kernel, uint32_t from, uint32_t to,
		       bool exchange);

/* session: the mount's, whose own holds do not count. */
void lease_kernel_check(struct lease_kernel *kernel, uint64_t session);

#endif
