/*
 * Writes FUSE messages to the kernel that are valid only until a deadline, such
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

/* The kind of a message, which determines what is cleared in it if it is
 * late. */
enum deadline_kind {
	DEADLINE_ATTR,	  /* a reply to GETATTR loses its timeout */
	DEADLINE_ENTRY,	  /* a reply to LOOKUP loses both timeouts */
	DEADLINE_LISTING, /* a reply to READDIRPLUS loses all timeouts */
	DEADLINE_DROP,	  /* FUSE_NOTIFY_INVAL_INODE loses its inode number */
};

/*
 * Like writev(2), for a FUSE header and one payload. If the write begins after
 * boot_ns (CLOCK_BOOTTIME), the fields that `kind` names are first cleared in
 * the payload. If no timer is available, they are always cleared.
 */
ssize_t deadline_write(int fd, struct iovec *parts, int count,
		       enum deadline_kind kind, int64_t boot_ns);

#endif
