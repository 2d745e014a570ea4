/* Writes to the kernel that must not begin after a deadline (rule K7,
 * MOUNT.md).
 *
 * A process can be stopped between its look at the clock and its system call.
 * So a timer of CLOCK_BOOTTIME signals the thread, and the handler, which runs
 * before the thread continues, makes the message harmless.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_DEADLINE_H
#define RAFTFS_CLIENT_MOUNT_LEASE_DEADLINE_H

#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

/* The payload of a message, and what it loses when it is late. */
enum deadline_kind {
	DEADLINE_ATTR,	  /* a reply to GETATTR: its timeout */
	DEADLINE_ENTRY,	  /* to LOOKUP: both timeouts */
	DEADLINE_LISTING, /* to READDIRPLUS: those of all entries */
	DEADLINE_DROP,	  /* FUSE_NOTIFY_INVAL_INODE: its inode number */
};

/* writev(2) of a header and one payload, which is modified if it is late.
 * Without a timer it always is. */
ssize_t deadline_write(int fd, struct iovec *parts, int count,
		       enum deadline_kind kind, int64_t boot_ns);

#endif
