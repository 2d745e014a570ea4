/* Writes to the kernel that must not begin after a deadline (rule K7,
 * MOUNT.md).
 *
 * A process can be stopped between reading the clock and its system call. So a
 * timer of CLOCK_BOOTTIME signals the thread, and the handler, which runs
 * before the thread continues, makes the message harmless.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_DEADLINE_H
#define RAFTFS_CLIENT_MOUNT_LEASE_DEADLINE_H

#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

/* The kind of a message, which determines what is cleared in it if it is
 * late. */
enum deadline_kind {
	DEADLINE_ATTR,	  /* a reply to GETATTR loses its timeout */
	DEADLINE_ENTRY,	  /* a reply to LOOKUP loses both timeouts */
	DEADLINE_LISTING, /* a reply to READDIRPLUS loses all timeouts */
	DEADLINE_DROP,	  /* FUSE_NOTIFY_INVAL_INODE loses its inode number */
};

/* Like writev(2), for a header and one payload. If the write begins after
 * boot_ns (CLOCK_BOOTTIME), the payload is first made harmless. If no timer is
 * available, that always happens. */
ssize_t deadline_write(int fd, struct iovec *parts, int count,
		       enum deadline_kind kind, int64_t boot_ns);

#endif
