/* Worker threads for jobs that would block the event loop: disk syncs, hashing,
 * reads.
 *
 * The loop submits an item, a worker calls its run(), and then the loop calls
 * its done(). The caller owns the item, and usually embeds it in its own
 * object. It must not move or free the item until done() is called.
 */
#ifndef RAFTFS_COMMON_OS_WORK_H
#define RAFTFS_COMMON_OS_WORK_H

#include <ev.h>

#include "common/os/pool.h"

struct work_pool;

struct work {
	void (*run)(struct work *work); /* on a worker; may block */
	/* Called in the event loop's thread after run() has returned, in the
	 * order of completion. */
	void (*done)(struct work *work);
	/* The remaining fields are private to the pool. */
	struct pool_task task;
	struct work *prev, *next;
};

/* Logs an error and returns NULL if threads or memory are lacking. */
struct work_pool *work_pool_new(struct ev_loop *loop, unsigned int threads);

/* Finishes all running and queued items, including their done(), and ends the
 * threads. From then on work_submit() runs an item at once, in the calling
 * thread. `pool` may be NULL, here and below. */
void work_pool_drain(struct work_pool *pool);

/* Calls work_pool_drain(), and frees the pool. */
void work_pool_free(struct work_pool *pool);

/* Ends the threads and frees the pool, without calling any done(). Running
 * items finish their run(); queued items are never started. */
void work_pool_abandon(struct work_pool *pool);

/* Sends new work to `other`, because the threads of `pool` hang. An `other` of
 * NULL ends the diversion. Drain `other` after `pool`. Call it only from the
 * loop's thread. */
void work_pool_divert(struct work_pool *pool, struct work_pool *other);

/* Queues an item for a worker. Call it only from the event loop's thread. */
void work_submit(struct work_pool *pool, struct work *work);

#endif
