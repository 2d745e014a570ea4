/* Writes FUSE messages to the kernel that are valid only until a deadline, such
 * as replies that allow caching (rule K7, MOUNT.md).
 *
 * A process can be stopped between reading the clock and its system call. So a
 * timer of CLOCK_BOOTTIME signals the thread at the deadline. The handler runs
 * before the thread continues, and clears the fields of the message that would
 * do harm.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_DEADLINE_H
#define RAFTFS_CLIENT_MOUNT_LEASE_DEADLINE_H

#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

/* The kind of a message to the kernel. Each comment names the fields that are
 * set to 0 if the message is written too late. */
enum deadline_kind {
	DEADLINE_ATTR,	  /* the cache timeout of a GETATTR reply */
	DEADLINE_ENTRY,	  /* both cache timeouts of a LOOKUP reply */
	DEADLINE_LISTING, /* all cache timeouts of a READDIRPLUS reply */
	DEADLINE_DROP,	  /* the inode number of a FUSE_NOTIFY_INVAL_INODE */
};

/* Like writev(2), for a FUSE header and one payload. If the write begins after
 * boot_ns (CLOCK_BOOTTIME), the fields that `kind` names are first cleared in
 * the payload. If no timer is available, they are always cleared. */
ssize_t deadline_write(int fd, struct iovec *parts, int count,
		       enum deadline_kind kind, int64_t boot_ns);

#endif
