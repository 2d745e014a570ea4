/* A ring of jobs in the order in which they were given, over a thread pool. */
#include "client/cli/backup/ordered_pool.h"

#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>

#include "common/os/pool.h"

struct slot {
	struct pool_task task; /* first: a task is its slot */
	void *job;
	bool done;
};

struct ordered_pool {
	pthread_mutex_t lock;
	pthread_cond_t changed_room; /* for the giver */
	pthread_cond_t changed_done; /* for the taker */
	void (*run)(void *ctx, void *job);
	void *ctx;
	bool ended;
	bool stopped;
	uint64_t given;
	uint64_t taken;
	unsigned int room;
	struct slot *slots;
	struct pool *threads;
};

static void run_slot(void *ctx, struct pool_task *task)
{
	struct ordered_pool *q = ctx;
	struct slot *slot = (struct slot *)task;

	q->run(q->ctx, slot->job);
	pthread_mutex_lock(&q->lock);
	slot->done = true;
	if (slot == &q->slots[q->taken % q->room])
		pthread_cond_signal(&q->changed_done);
	pthread_mutex_unlock(&q->lock);
}

struct ordered_pool *ordered_pool_new(unsigned int threads, unsigned int room,
				      void (*run)(void *ctx, void *job),
				      void *ctx)
{
	struct ordered_pool *q = calloc(1, sizeof(*q));

	if (q == NULL)
		return NULL;
	pthread_mutex_init(&q->lock, NULL);
	pthread_cond_init(&q->changed_room, NULL);
	pthread_cond_init(&q->changed_done, NULL);
	q->run = run;
	q->ctx = ctx;
	q->room = room;
	q->slots = calloc(room, sizeof(*q->slots));
	if (q->slots != NULL)
		q->threads = pool_new(threads, run_slot, q);
	if (q->threads != NULL)
		return q;
	ordered_pool_free(q);
	return NULL;
}

bool ordered_pool_give(struct ordered_pool *q, void *job)
{
	pthread_mutex_lock(&q->lock);
	while (q->given - q->taken == q->room && !q->stopped)
		pthread_cond_wait(&q->changed_room, &q->lock);
	bool accepted = !q->stopped;

	if (accepted) {
		struct slot *slot = &q->slots[q->given++ % q->room];

		*slot = (struct slot){.job = job};
		pool_append(q->threads, &slot->task);
	}
	pthread_mutex_unlock(&q->lock);
	return accepted;
}

void ordered_pool_end(struct ordered_pool *q)
{
	pthread_mutex_lock(&q->lock);
	q->ended = true;
	pthread_cond_signal(&q->changed_done);
	pthread_mutex_unlock(&q->lock);
}

void *ordered_pool_take(struct ordered_pool *q)
{
	void *job = NULL;

	pthread_mutex_lock(&q->lock);
	while (q->taken == q->given ? !q->ended
				    : !q->slots[q->taken % q->room].done)
		pthread_cond_wait(&q->changed_done, &q->lock);
	if (q->taken < q->given) {
		job = q->slots[q->taken++ % q->room].job;
		pthread_cond_signal(&q->changed_room);
	}
	pthread_mutex_unlock(&q->lock);
	return job;
}

void ordered_pool_stop(struct ordered_pool *q)
{
	pthread_mutex_lock(&q->lock);
	q->stopped = true;
	pthread_cond_signal(&q->changed_room);
	pthread_mutex_unlock(&q->lock);
}

void ordered_pool_free(struct ordered_pool *q)
{
	if (q == NULL)
		return;
	pool_free(q->threads);
	pthread_cond_destroy(&q->changed_room);
	pthread_cond_destroy(&q->changed_done);
	pthread_mutex_destroy(&q->lock);
	free(q->slots);
	free(q);
}
