/* A thread pool (common/os/pool.h) whose results are taken in the order of the
 * jobs: many files are read together, and written one after the other.
 *
 *	one thread gives -> `threads` threads run -> one thread takes
 *
 * At most `room` jobs are between giving and taking, which bounds memory.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_ORDERED_POOL_H
#define RAFTFS_CLIENT_CLI_BACKUP_ORDERED_POOL_H

#include <stdbool.h>

struct ordered_pool;

/* NULL: no memory or threads. */
struct ordered_pool *ordered_pool_new(unsigned int threads, unsigned int room,
				      void (*run)(void *ctx, void *job),
				      void *ctx);

/* Waits while there is no room. False: ordered_pool_stop() was called; the job
 * stays the caller's. */
bool ordered_pool_give(struct ordered_pool *pool, void *job);

/* Nothing more will be given. */
void ordered_pool_end(struct ordered_pool *pool);

/* The next job, once it has run. NULL: all were taken, and the end was told. */
void *ordered_pool_take(struct ordered_pool *pool);

/* Turn the giver away; what was given can still be taken. */
void ordered_pool_stop(struct ordered_pool *pool);

/* After the last was taken. NULL is fine. */
void ordered_pool_free(struct ordered_pool *pool);

#endif
