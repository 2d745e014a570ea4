/* A second process that opens files for a daemon whose sandbox forbids that.
 *
 * A reload may name files anywhere, and a sandbox cannot be widened later. The
 * daemon forks its one helper before it confines itself or starts threads. Both
 * are the same program, so structures travel as they are. The helper must not
 * trust a request. It ends with the daemon.
 */
#ifndef RAFTFS_COMMON_OS_HELPER_H
#define RAFTFS_COMMON_OS_HELPER_H

#include <stdbool.h>
#include <stddef.h>

#include "common/err.h"

/* Forks the helper, which calls serve(ctx) and exits. name: for ps(1), up to 15
 * characters. False: errno says why. */
RFS_MUST_USE bool helper_fork(const char *name, void (*serve)(const void *ctx),
			      const void *ctx);

/* In both processes. They block. False: the other process is gone. */
RFS_MUST_USE bool helper_send(const void *data, size_t bytes);
RFS_MUST_USE bool helper_receive(void *data, size_t bytes);

#endif
