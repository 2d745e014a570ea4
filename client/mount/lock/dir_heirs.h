/* Knows which descriptors of directories a process or its ancestors have.
 *
 * A job that goes into the background keeps the locked description, but is no
 * longer a descendant of the process that opened it. Only its descriptors show
 * that it works under the lock. They are read once a second at most, because a
 * process inherits only at its start. Not thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LOCK_DIR_HEIRS_H
#define RAFTFS_CLIENT_MOUNT_LOCK_DIR_HEIRS_H

#include "client/mount/lock/flock_probe.h"

#define DIR_HEIRS_PROCESSES 1024u
#define DIR_HEIRS_FDS	    4u /* further ones of a process are left out */

struct dir_heirs_fd {
	pid_t keeper; /* the process or ancestor that has the descriptor */
	struct flock_fd fd;
	uint64_t ino;
};

struct dir_heir {
	pid_t process;
	unsigned int fd_count;
	int64_t until_raw_ns;
	struct dir_heirs_fd fds[DIR_HEIRS_FDS];
};

struct dir_heirs {
	/* Returns true if the process has opened the directory itself. Such
	 * descriptors are left out. */
	bool (*has_opened)(void *ctx, pid_t process, uint64_t ino);
	void *ctx;
	struct dir_heir known[DIR_HEIRS_PROCESSES];
};

/* The result is valid until the next call. */
struct dir_heir *dir_heirs_find(struct dir_heirs *heirs, pid_t process);

#endif
