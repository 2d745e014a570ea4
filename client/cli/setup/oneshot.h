/* Runs a daemon's program for a single task, directly from a command and
 * without raftfs-supervisor. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_ONESHOT_H
#define RAFTFS_CLIENT_CLI_SETUP_ONESHOT_H

#include "common/os/helper.h"

/* For the program's arguments: the path of its configuration, and the
 * descriptor of its end of the socket. */
#define ONESHOT_CONFIG "/proc/self/fd/3"
#define ONESHOT_SOCKET "4"

struct oneshot {
	const char *const *argv; /* the first is the name of the program */
	const char *config;	 /* the text of the configuration */
	/* working directory; NULL keeps the present one */
	const char *dir;
	/* The user to run as; NULL or "" keeps the caller. */
	const char *user;
};

/* Starts the program, with the socket also as its standard input. Prints the
 * reason and returns false on failure. */
RFS_MUST_USE bool oneshot_start(const struct oneshot *task,
				struct helper *helper);

#endif
