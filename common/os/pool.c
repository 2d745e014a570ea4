/* Worker threads over one list of tasks. */
#include "common/os/pool.h"

#include <errno.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <time.h>

#include "common/list.h"

#define TICK_NS 200000000L

struct pool {
	pthread_mutex_t lock;
	pthread_cond_t work;
	pthread_cond_t idle;
	struct pool_task *waiting;
	unsigned int waiting_or_running; /* tasks */
	bool stopping;
	void (*prepare)(void); /* may be NULL */
	pool_run *run;
	void *ctx;
	unsigned int thread_count;
	pthread_t threads[];
};

static void *work(void *arg)
{
	struct pool *pool = arg;

	if (pool->prepare != NULL)
		pool->prepare();
	pthread_mutex_lock(&pool->lock);
	for (;;) {
		while (pool->waiting == NULL && !pool->stopping)
			pthread_cond_wait(&pool->work, &pool->lock);
		struct pool_task *task = DL_SHIFT(pool->waiting);

		if (task == NULL)
			break;
		pthread_mutex_unlock(&pool->lock);
		pool->run(pool->ctx, task);
		pthread_mutex_lock(&pool->lock);
		if (--pool->waiting_or_running == 0)
			pthread_cond_broadcast(&pool->idle);
	}
	pthread_mutex_unlock(&pool->lock);
	return NULL;
}

struct pool *pool_new_prepared(unsigned int threads, void (*prepare)(void),
			       pool_run *run, void *ctx)
{
	struct pool *pool =
		calloc(1, sizeof(*pool) + threads * sizeof(pthread_t));

	if (pool == NULL)
		return NULL;
	pthread_mutex_init(&pool->lock, NULL);
	pthread_cond_init(&pool->work, NULL);
	pthread_cond_init(&pool->idle, NULL);
	pool->prepare = prepare;
	pool->run = run;
	pool->ctx = ctx;
	int error = EINVAL;

	while (pool->thread_count < threads &&
	       (error = pthread_create(&pool->threads[pool->thread_count], NULL,
				       work, pool)) == 0)
		pool->thread_count++;
	if (pool->thread_count > 0)
		return pool;
	pool_free(pool);
	errno = error;
	return NULL;
}

struct pool *pool_new(unsigned int threads, pool_run *run, void *ctx)
{
	return pool_new_prepared(threads, NULL, run, ctx);
}

static void enqueue(struct pool *pool, struct pool_task *task, bool is_next)
{
	pthread_mutex_lock(&pool->lock);
	if (is_next)
		DL_PREPEND(pool->waiting, task);
	else
		DL_APPEND(pool->waiting, task);
	pool->waiting_or_running++;
	pthread_cond_signal(&pool->work);
	pthread_mutex_unlock(&pool->lock);
}

void pool_add(struct pool *pool, struct pool_task *task)
{
	enqueue(pool, task, true);
}

void pool_append(struct pool *pool, struct pool_task *task)
{
	enqueue(pool, task, false);
}

void pool_cancel(struct pool *pool)
{
	pthread_mutex_lock(&pool->lock);
	while (DL_SHIFT(pool->waiting) != NULL)
		pool->waiting_or_running--;
	pthread_cond_broadcast(&pool->idle);
	pthread_mutex_unlock(&pool->lock);
}

void pool_drain(struct pool *pool, void (*tick)(void *ctx))
{
	struct timespec until;

	pthread_mutex_lock(&pool->lock);
	while (pool->waiting_or_running > 0) {
		timespec_get(&until, TIME_UTC);
		until.tv_nsec += TICK_NS;
		if (until.tv_nsec >= 1000000000L) {
			until.tv_nsec -= 1000000000L;
			until.tv_sec++;
		}
		pthread_cond_timedwait(&pool->idle, &pool->lock, &until);
		pthread_mutex_unlock(&pool->lock);
		if (tick != NULL)
			tick(pool->ctx);
		pthread_mutex_lock(&pool->lock);
	}
	pthread_mutex_unlock(&pool->lock);
}

void pool_free(struct pool *pool)
{
	if (pool == NULL)
		return;
	pthread_mutex_lock(&pool->lock);
	pool->stopping = true;
	pthread_cond_broadcast(&pool->work);
	pthread_mutex_unlock(&pool->lock);
	for (unsigned int i = 0; i < pool->thread_count; i++)
		pthread_join(pool->threads[i], NULL);
	pthread_cond_destroy(&pool->work);
	pthread_cond_destroy(&pool->idle);
	pthread_mutex_destroy(&pool->lock);
	free(pool);
}
