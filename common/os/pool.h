/* The thread pool: a fixed number of threads run tasks, which may add more
 * tasks. work.h hands the results to an event loop.
 *
 * The threads inherit the signal mask of the thread that makes the pool.
 */
#ifndef RAFTFS_COMMON_OS_POOL_H
#define RAFTFS_COMMON_OS_POOL_H

/* Embedded in every task. The pool owns it from pool_add() until run() gets
 * it. */
struct pool_task {
	struct pool_task *prev, *next;
};

struct pool;

typedef void pool_run(void *ctx, struct pool_task *task);

/* run() is called by `threads` threads at once. Returns NULL and sets errno if
 * memory or threads are lacking. */
struct pool *pool_new(unsigned int threads, pool_run *run, void *ctx);
/* Like pool_new(), but each thread calls prepare() when it starts. */
struct pool *pool_new_prepared(unsigned int threads, void (*prepare)(void),
			       pool_run *run, void *ctx);

/* Puts the task at the front of the queue. Tasks that walk a tree then go depth
 * first, which keeps few tasks waiting. Any thread may call it, also from
 * inside run(). */
void pool_add(struct pool *pool, struct pool_task *task);
/* Like pool_add(), but puts the task at the end of the queue. */
void pool_append(struct pool *pool, struct pool_task *task);

/* Forget the tasks that have not begun. */
void pool_cancel(struct pool *pool);

/* Waits until no task is queued or running. Meanwhile it calls tick(ctx) about
 * every 200 ms, unless tick is NULL. */
void pool_drain(struct pool *pool, void (*tick)(void *ctx));

/* Runs what is left, and ends the threads. NULL is allowed. */
void pool_free(struct pool *pool);

#endif
