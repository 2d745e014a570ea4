/* A thread pool, a list of finished items, and an ev_async to wake the loop. */
#include "common/os/work.h"

#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

/* Hundreds of large reads may end together. The loop must serve its other
 * clients and its heartbeat between their answers. */
#define SLICE_NS (10 * NS_PER_MS)

struct work_pool {
	struct ev_loop *loop;
	struct ev_async wake;
	struct pool *threads;	  /* NULL: they have ended */
	struct work_pool *detour; /* or NULL */
	pthread_mutex_t lock;
	struct work *finished; /* under lock */
	struct work *due;      /* the loop has taken them from `finished` */
};

/* The loop may have been given priority; its workers need none. */
static void drop_priority(void)
{
	(void)setpriority(PRIO_PROCESS, (id_t)gettid(), 0);
}

static void run(void *ctx, struct pool_task *task)
{
	struct work_pool *pool = ctx;
	struct work *work =
		(void *)((char *)task - offsetof(struct work, task));

	work->run(work);
	pthread_mutex_lock(&pool->lock);
	DL_APPEND(pool->finished, work);
	pthread_mutex_unlock(&pool->lock);
	ev_async_send(pool->loop, &pool->wake);
}

static void deliver(struct work_pool *pool, int64_t until_raw_ns)
{
	struct work *work;

	pthread_mutex_lock(&pool->lock);
	DL_CONCAT(pool->due, pool->finished);
	pool->finished = NULL;
	pthread_mutex_unlock(&pool->lock);
	while ((work = DL_SHIFT(pool->due)) != NULL) {
		work->done(work);
		if (pool->due && clock_raw_ns() >= until_raw_ns) {
			ev_async_send(pool->loop, &pool->wake);
			return;
		}
	}
}

static void on_wake(struct ev_loop *loop, struct ev_async *wake, int events)
{
	(void)loop;
	(void)events;
	deliver(wake->data, clock_raw_ns() + SLICE_NS);
}

/* Signals are the loop's: workers are born with them blocked. SIGSYS belongs to
 * the thread that made the call (refusals.h). */
static void start_threads(struct work_pool *pool, unsigned int threads)
{
	sigset_t all;
	sigset_t before;

	sigfillset(&all);
	sigdelset(&all, SIGSYS);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	pool->threads = pool_new_prepared(threads, drop_priority, run, pool);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
}

static void end_threads(struct work_pool *pool)
{
	pool_free(pool->threads);
	pool->threads = NULL;
	ev_async_stop(pool->loop, &pool->wake);
}

static void destroy(struct work_pool *pool)
{
	pthread_mutex_destroy(&pool->lock);
	free(pool);
}

struct work_pool *work_pool_new(struct ev_loop *loop, unsigned int threads)
{
	struct work_pool *pool = calloc(1, sizeof(*pool));

	if (!pool)
		return NULL;
	pool->loop = loop;
	pthread_mutex_init(&pool->lock, NULL);
	ev_async_init(&pool->wake, on_wake);
	pool->wake.data = pool;
	ev_async_start(loop, &pool->wake);
	start_threads(pool, threads);
	if (!pool->threads) {
		log_errno("start worker threads");
		work_pool_abandon(pool);
		return NULL;
	}
	return pool;
}

void work_pool_drain(struct work_pool *pool)
{
	if (!pool || !pool->threads)
		return;
	end_threads(pool);
	deliver(pool, INT64_MAX);
}

void work_pool_free(struct work_pool *pool)
{
	if (!pool)
		return;
	work_pool_drain(pool);
	destroy(pool);
}

void work_pool_abandon(struct work_pool *pool)
{
	if (!pool)
		return;
	if (pool->threads)
		pool_cancel(pool->threads);
	end_threads(pool);
	destroy(pool);
}

void work_pool_divert(struct work_pool *pool, struct work_pool *other)
{
	pool->detour = other;
}

void work_submit(struct work_pool *pool, struct work *work)
{
	if (pool->threads && pool->detour)
		pool = pool->detour;
	if (pool->threads) {
		pool_append(pool->threads, &work->task);
		return;
	}
	work->run(work);
	work->done(work);
}
