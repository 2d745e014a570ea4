/* A simulated mount that keeps its cached writes through outages and crashes.
 * It drives client/mount/core/resend.h and the saved calls of libraftfs, as
 * client/mount/file/write_queue.c and files_fence_overtaken() do. Each write is
 * one log command.
 *
 * The mount's program appends and overwrites, sometimes under a file lock. Just
 * before or after a command, the mount may crash, or be cut off from the
 * cluster until its session has expired.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_CACHE_QUEUE_H
#define RAFTFS_TESTS_SIM_CLIENT_CACHE_QUEUE_H

#include "tests/sim/client/cache_history.h"

struct cache_queue;

/* Make a mount whose program writes mostly to the file `number`. Never returns
 * NULL. */
struct cache_queue *cache_queue_new(struct cache_history *history,
				    uint32_t number);

/* Unmounts; call it after history->is_closed is set. Returns false while writes
 * are still waiting, and must then be called again later. */
bool cache_queue_unmount(struct cache_queue *queue);

#endif
