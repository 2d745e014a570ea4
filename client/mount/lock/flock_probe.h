/* Reads from /proc which flock(2) lock a process has on a directory. The kernel
 * grants such a lock by itself, and does not tell FUSE.
 *
 * /proc/locks would show all locks at once, but each read of it stops all
 * lockers of the host for milliseconds. So this module reads the fdinfo of
 * single descriptors. It sends no request to any file system. Not thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LOCK_FLOCK_PROBE_H
#define RAFTFS_CLIENT_MOUNT_LOCK_FLOCK_PROBE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define FLOCK_PROBE_FILES 32u

/* A stronger lock has a higher number. */
enum flock_mode { FLOCK_NONE = 0, FLOCK_SHARED, FLOCK_EXCLUSIVE };

/* One descriptor of another process. */
struct flock_fd {
	int number;
	/* A checksum of the fdinfo lines that say which file the descriptor
	 * has; 0 before the first read. */
	uint32_t identity;
};

/* The fdinfo files that were read last stay open, because a path lookup in
 * /proc costs more than the read. All zero is the empty state. */
struct flock_probe {
	struct flock_probe_file {
		pid_t process; /* 0 if the slot is free */
		int number;
		int fd;
	} files[FLOCK_PROBE_FILES];
};

void flock_probe_fini(struct flock_probe *probe);

/* Calls found() for each descriptor of the process that has a directory of this
 * mount. Returns the number of all its descriptors. */
size_t flock_probe_scan(pid_t process,
			void (*found)(void *ctx, int number, uint64_t ino),
			void *ctx);

/* Sets *mode to the lock of the descriptor. Returns false if the descriptor is
 * closed, or has another file than at the first call. */
bool flock_probe_read(struct flock_probe *probe, pid_t process,
		      struct flock_fd *fd, enum flock_mode *mode);

#endif
