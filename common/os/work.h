/* Worker threads for what would hold up the loop: disk syncs, hashing, reads.
 *
 * The loop submits an item; a worker calls run(); the loop calls done(). The
 * caller owns the item, usually embeds it in its own object, and must not move
 * or free it until done() is called.
 */
#ifndef RAFTFS_COMMON_OS_WORK_H
#define RAFTFS_COMMON_OS_WORK_H

#include <ev.h>

#include "common/os/pool.h"

struct work_pool;

struct work {
	void (*run)(struct work *work); /* on a worker; may block */
	/* On the loop, in the order of completion. */
	void (*done)(struct work *work);
	/* The remaining fields are private to the pool. */
	struct pool_task task;
	struct work *prev, *next;
};

/* Logs an error and returns NULL if threads or memory are lacking. */
struct work_pool *work_pool_new(struct ev_loop *loop, unsigned int threads);

/* Finish what is running and queued, done() included, and end the threads. From
 * then on work_submit() does everything at once, on the caller. `pool` may be
 * NULL, here and below. */
void work_pool_drain(struct work_pool *pool);

/* Drains first. */
void work_pool_free(struct work_pool *pool);

/* End the threads and free the pool without done(): what is running ends, what
 * is queued is not begun. */
void work_pool_abandon(struct work_pool *pool);

/* Sends new work to `other`, because the threads of `pool` hang. An `other` of
 * NULL ends the diversion. Drain `other` after `pool`. Call it only from the
 * loop's thread. */
void work_pool_divert(struct work_pool *pool, struct work_pool *other);

/* From the loop's thread only. */
void work_submit(struct work_pool *pool, struct work *work);

#endif
