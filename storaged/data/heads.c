/* Chunks collect while a job runs, and the next job takes them together. */
#include "storaged/data/heads.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/list.h"
#include "storaged/disk/hash_lanes.h"

/* A slower stream leaves the processor enough time for single hashes. */
#define FAST_BYTES_PER_SEC 16e6

struct job {
	struct work work; /* first: a work is its job */
	struct heads *heads;
	uint32_t count;
	struct head *list[HASH_LANES];
};

static void start_waiting(struct heads *heads);

static void run_job(struct work *work)
{
	const struct job *job = (struct job *)work;
	struct bytes messages[HASH_LANES] = {{NULL, 0}};
	uint8_t hashes[HASH_LANES][HASH_BYTES];
	struct chunkfile file;

	for (uint32_t i = 0; i < job->count; i++)
		messages[i] = job->list[i]->data;
	if (job->count > 1)
		hash_lanes(messages, job->count, hashes);
	else
		hash_bytes(messages[0].data, messages[0].bytes, hashes[0]);
	for (uint32_t i = 0; i < job->count; i++) {
		struct head *head = job->list[i];

		chunkfile_sum(&file, head->chunk, head->data.data,
			      (uint32_t)head->data.bytes);
		memcpy(file.sha256, hashes[i], HASH_BYTES);
		memcpy(head->sha256, hashes[i], HASH_BYTES);
		head->image_bytes = chunkfile_encode(&file, head->image);
	}
}

static void end_job(struct work *work)
{
	struct job *job = (struct job *)work;

	for (uint32_t i = 0; i < job->count; i++)
		job->list[i]->done(job->list[i]);
	job->heads->job_count--;
	start_waiting(job->heads);
	free(job);
}

static void start_job(struct heads *heads, struct head **list, uint32_t count)
{
	struct job *job = malloc(sizeof(*job));

	CHECK(job != NULL && count <= HASH_LANES);
	*job = (struct job){.work = {.run = run_job, .done = end_job},
			    .heads = heads};
	while (job->count < count)
		job->list[job->count++] = DL_SHIFT(*list);
	heads->job_count++;
	work_submit(heads->pool, &job->work);
}

static void start_waiting(struct heads *heads)
{
	const bool expects_more =
		heads->job_count > 0 || ev_is_active(&heads->gap);
	uint32_t count = heads->waiting_count;

	if (count == 0 || (expects_more && count < HASH_LANES))
		return;
	if (count < hash_lanes_count_min())
		count = 1;
	heads->waiting_count -= count;
	start_job(heads, &heads->waiting, count);
}

void heads_hurry(struct heads *heads)
{
	ev_timer_stop(heads->loop, &heads->gap);
	start_waiting(heads);
}

static void on_gap(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	heads_hurry(timer->data);
}

void heads_init(struct heads *heads, struct ev_loop *loop,
		struct work_pool *pool)
{
	*heads = (struct heads){.loop = loop, .pool = pool};
	ev_timer_init(&heads->gap, on_gap, 0., 0.);
	heads->gap.data = heads;
}

void heads_make(struct heads *heads, struct head *head)
{
	struct head *alone = NULL;

	if (head->may_wait && hash_lanes_count_min() < HASH_LANES) {
		DL_APPEND(heads->waiting, head);
		heads->waiting_count++;
		heads->gap.repeat =
			(double)head->data.bytes / FAST_BYTES_PER_SEC;
		if (head->is_followed)
			ev_timer_again(heads->loop, &heads->gap);
		else
			ev_timer_stop(heads->loop, &heads->gap);
		start_waiting(heads);
	} else {
		DL_APPEND(alone, head);
		start_job(heads, &alone, 1);
	}
}
