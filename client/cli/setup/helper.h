/* Runs a daemon's program for one task, in place of the supervisor. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_HELPER_H
#define RAFTFS_CLIENT_CLI_SETUP_HELPER_H

#include <stdbool.h>
#include <sys/types.h>

#include "common/err.h"

/* For its arguments: where it finds the configuration, and its end of `fd`. */
#define HELPER_CONFIG "/proc/self/fd/3"
#define HELPER_SOCKET "4"

struct helper_task {
	const char *const *argv; /* the first is the name of the program */
	const char *config;	 /* text */
	const char *dir;	 /* it runs there; NULL: here */
	const char *user;	 /* NULL or empty: this one */
};

struct helper {
	pid_t pid;
	int fd; /* a socket, which is also its standard input */
};

/* False: the reason was printed. It is killed when this process ends. */
RFS_MUST_USE bool helper_start(const struct helper_task *task,
			       struct helper *helper);

/* Close the socket unless fd is -1, and wait. Returns its exit code; -1: it was
 * killed. */
int helper_end(struct helper *helper);

#endif
