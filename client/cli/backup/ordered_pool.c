/* A ring with three positions: given, begun, taken. */
#include "client/cli/backup/ordered_pool.h"

#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>

struct slot {
	void *job;
	bool done;
};

struct ordered_pool {
	pthread_mutex_t lock;
	pthread_cond_t changed_room; /* for the giver */
	pthread_cond_t changed_work; /* for the threads */
	pthread_cond_t changed_done; /* for the taker */
	void (*run)(void *ctx, void *job);
	void *ctx;
	bool ended;
	bool stopped;
	uint64_t given;
	uint64_t begun;
	uint64_t taken;
	unsigned int room;
	struct slot *slots;
	unsigned int thread_count;
	pthread_t threads[];
};

static void *work(void *arg)
{
	struct ordered_pool *q = arg;

	pthread_mutex_lock(&q->lock);
	for (;;) {
		while (q->begun == q->given && !q->ended)
			pthread_cond_wait(&q->changed_work, &q->lock);
		if (q->begun == q->given)
			break;
		uint64_t mine = q->begun++;
		struct slot *slot = &q->slots[mine % q->room];

		pthread_mutex_unlock(&q->lock);
		q->run(q->ctx, slot->job);
		pthread_mutex_lock(&q->lock);
		slot->done = true;
		if (mine == q->taken)
			pthread_cond_signal(&q->changed_done);
	}
	pthread_mutex_unlock(&q->lock);
	return NULL;
}

struct ordered_pool *ordered_pool_new(unsigned int threads, unsigned int room,
				      void (*run)(void *ctx, void *job),
				      void *ctx)
{
	struct ordered_pool *q =
		calloc(1, sizeof(*q) + threads * sizeof(pthread_t));

	if (q == NULL)
		return NULL;
	pthread_mutex_init(&q->lock, NULL);
	pthread_cond_init(&q->changed_room, NULL);
	pthread_cond_init(&q->changed_work, NULL);
	pthread_cond_init(&q->changed_done, NULL);
	q->run = run;
	q->ctx = ctx;
	q->room = room;
	q->slots = calloc(room, sizeof(*q->slots));
	while (q->slots != NULL && q->thread_count < threads &&
	       pthread_create(&q->threads[q->thread_count], NULL, work, q) == 0)
		q->thread_count++;
	if (q->thread_count > 0)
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
		q->slots[q->given++ % q->room] = (struct slot){.job = job};
		pthread_cond_signal(&q->changed_work);
	}
	pthread_mutex_unlock(&q->lock);
	return accepted;
}

void ordered_pool_end(struct ordered_pool *q)
{
	pthread_mutex_lock(&q->lock);
	q->ended = true;
	pthread_cond_broadcast(&q->changed_work);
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
	ordered_pool_end(q);
	for (unsigned int i = 0; i < q->thread_count; i++)
		pthread_join(q->threads[i], NULL);
	pthread_cond_destroy(&q->changed_room);
	pthread_cond_destroy(&q->changed_work);
	pthread_cond_destroy(&q->changed_done);
	pthread_mutex_destroy(&q->lock);
	free(q->slots);
	free(q);
}
