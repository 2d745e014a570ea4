/* A child process that serves its parent over a socket, and ends with it.
 *
 * Daemons have one for work that their sandbox forbids: a reload may name files
 * and hosts anywhere, and a sandbox cannot be widened later. A daemon starts it
 * before it confines itself or starts threads. Both are the same program, so
 * structures travel as they are. The helper must not trust a request.
 */
#ifndef RAFTFS_COMMON_OS_HELPER_H
#define RAFTFS_COMMON_OS_HELPER_H

#include <stdbool.h>
#include <sys/socket.h>

#include "common/err.h"

struct helper {
	pid_t pid;
	int fd; /* in each of the two processes, its end of the socket */
};

/* The helper exits with the result of serve(ctx). name: for ps(1), up to 15
 * characters. type: as for socketpair(2). False: errno says why. */
RFS_MUST_USE bool helper_start(struct helper *helper, const char *name,
			       int type, int (*serve)(const void *ctx),
			       const void *ctx);

/* Closes the socket unless fd is -1, and waits. Returns the exit code; -1: it
 * was killed. */
int helper_end(struct helper *helper);

/* In both processes, for SOCK_STREAM. They block. False: the other is gone. */
RFS_MUST_USE bool helper_send(const struct helper *helper, const void *data,
			      size_t bytes);
RFS_MUST_USE bool helper_receive(const struct helper *helper, void *data,
				 size_t bytes);

#endif
