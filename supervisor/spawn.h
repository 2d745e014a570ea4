/* Starts a program. The child inherits only what this header lists. */
#ifndef RAFTFS_SUPERVISOR_SPAWN_H
#define RAFTFS_SUPERVISOR_SPAWN_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/err.h"

struct spawn {
	const char *path;	 /* the program's path */
	const char *const *argv; /* NULL-terminated */
	/* The user to become before exec; "" keeps the present user. */
	const char *user;
	/* The child's nice value, which its threads inherit; 0 keeps the
	 * supervisor's. Only root can set a negative value, which also brings
	 * the right to real-time priority 1. */
	int nice;
	/* The only capabilities that a child other than root keeps, as bits 1
	 * << CAP_... */
	uint64_t capabilities;
	const char *notify_path; /* the child's NOTIFY_SOCKET, or NULL */
	int64_t watchdog_ns;	 /* sets the child's WATCHDOG_USEC, unless 0 */
	/* The child's end of its socket to the supervisor. It becomes
	 * descriptor 3 (HANDOUT_FD); -1 for none. */
	int channel_fd;
	/* The cgroup directory in which the child starts; -1 keeps the
	 * supervisor's cgroup. */
	int cgroup_fd;
	/* The child's lines in the journal get the name argv[0]. The caller
	 * must then take the child's exit with streams_take_exit(). */
	bool has_own_name;
};

/* Starts the child with clone3 and exec. Besides channel_fd, the child has
 * stdin from /dev/null, and the supervisor's stdout and stderr. It has default
 * signal handling, and the supervisor's environment plus NOTIFY_SOCKET and
 * WATCHDOG_USEC. It gets SIGTERM when the supervisor dies.
 *
 * The caller owns *pidfd. If exec fails, the child logs that and exits with
 * 127. Errors: IO (logged).
 */
RFS_MUST_USE enum rfs_err spawn_child(const struct spawn *spawn, pid_t *pid,
				      int *pidfd);

/* Finds a program of raftfs, beside the running program or in the installation
 * directory. Returns NOENT if it is in neither place; `path` then names the
 * first place. */
RFS_MUST_USE enum rfs_err spawn_find(const char *program, char *path,
				     size_t size);

#endif
