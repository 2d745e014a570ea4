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

/* Returns NULL if memory or threads are lacking. */
struct ordered_pool *ordered_pool_new(unsigned int threads, unsigned int room,
				      void (*run)(void *ctx, void *job),
				      void *ctx);

/* Adds a job, and waits while there is no room. Returns false after
 * ordered_pool_stop(); the caller then keeps the job. */
bool ordered_pool_give(struct ordered_pool *pool, void *job);

/* Announces that no more jobs will be added. */
void ordered_pool_end(struct ordered_pool *pool);

/* Waits until the next job has run, and returns it. Returns NULL when all jobs
 * were taken and ordered_pool_end() was called. */
void *ordered_pool_take(struct ordered_pool *pool);

/* Makes ordered_pool_give() fail from now on. Jobs that were added can still be
 * taken. */
void ordered_pool_stop(struct ordered_pool *pool);

/* Call after the last job was taken. `pool` may be NULL. */
void ordered_pool_free(struct ordered_pool *pool);

#endif
