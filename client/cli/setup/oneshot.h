/* Runs a daemon's program for one task, in place of the supervisor. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_ONESHOT_H
#define RAFTFS_CLIENT_CLI_SETUP_ONESHOT_H

#include "common/os/helper.h"

/* For its arguments: where it finds the configuration, and its end of the
 * socket. */
#define ONESHOT_CONFIG "/proc/self/fd/3"
#define ONESHOT_SOCKET "4"

struct oneshot {
	const char *const *argv; /* the first is the name of the program */
	const char *config;	 /* text */
	const char *dir;	 /* it runs there; NULL: here */
	const char *user;	 /* NULL or empty: this one */
};

/* False: the reason was printed. The socket is also its standard input. */
RFS_MUST_USE bool oneshot_start(const struct oneshot *task,
				struct helper *helper);

#endif
