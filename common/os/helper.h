/* A helper is a child process that serves its parent over a socket, and ends
 * with it.
 *
 * Daemons use a helper for work that their sandbox forbids. For example, a
 * reloaded configuration may name any files and hosts, and a sandbox cannot be
 * widened later. A daemon starts its helper before it enters the sandbox or
 * starts threads. Parent and helper are the same program, so they send
 * structures as raw bytes. The helper must not trust a request.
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

/* Starts the helper, which exits with the result of serve(ctx). `name` is for
 * ps(1), and has up to 15 characters. `type` is as for socketpair(2). Returns
 * false and sets errno on failure. */
RFS_MUST_USE bool helper_start(struct helper *helper, const char *name,
			       int type, int (*serve)(const void *ctx),
			       const void *ctx);

/* Closes the socket unless fd is -1, and waits for the helper. Returns its exit
 * code, or -1 if it was killed. */
int helper_end(struct helper *helper);

/* Send and receive exactly `bytes` over a SOCK_STREAM socket, in the parent or
 * the helper. Both block, and return false if the other process is gone. */
RFS_MUST_USE bool helper_send(const struct helper *helper, const void *data,
			      size_t bytes);
RFS_MUST_USE bool helper_receive(const struct helper *helper, void *data,
				 size_t bytes);

#endif
