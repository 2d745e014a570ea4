/* Delegated directories whose attributes the kernel may keep (H5, SAFETY.md).
 *
 * The kernel checks the permissions of each directory of a path, and asks for
 * its attributes each time. Under a delegation only this mount changes them, so
 * they are lent to the kernel and taken back before they change.
 *
 * The kernel ignores an answer that was under way when the attributes were
 * taken back, but only for an inode that it has. So lending begins with a
 * GETATTR, which proves that; a LOOKUP only renews it.
 *
 * One thread at a time.
 */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DIR_ATTR_LEASES_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DIR_ATTR_LEASES_H

#include <stdbool.h>
#include <stdint.h>

#include "client/mount/cache/inodes.h"

#define DIR_ATTR_LEASES_MAX 256u /* then all are taken back */
#define DIR_ATTR_LEASES_SEC 0.05 /* the timeout for the kernel */

struct dir_attr_leases {
	struct inodes *inodes;
	uint64_t inos[DIR_ATTR_LEASES_MAX]; /* all that may be lent */
	size_t count;
	/* Make the kernel drop an inode's attributes. Waits for no request. */
	void (*drop)(void *ctx, uint64_t ino);
	void *ctx;
};

/* For a GETATTR. May take those of other directories back. */
void dir_attr_leases_lend(struct dir_attr_leases *lent, uint64_t ino);
/* For a LOOKUP. */
bool dir_attr_leases_may_renew(const struct dir_attr_leases *lent,
			       uint64_t ino);

/* Call before the change is answered. Any inode. */
void dir_attr_leases_changed(const struct dir_attr_leases *lent, uint64_t ino);
/* Call before the delegation ends in the cluster. */
void dir_attr_leases_take_back(struct dir_attr_leases *lent);

#endif
