/* Writes chunks in groups, two at a time: while one waits for the disk, the
 * next is written. */
#include "storaged/data/putqueue.h"

#include <stdlib.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/work.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/data/cache.h"
#include "storaged/data/staging.h"

#define GROUPS_MAX     2
#define GROUP_PUTS_MAX 32

struct group {
	struct work work; /* first: a work is its group */
	struct putqueue *queue;
	struct chunk_put *chunks[GROUP_PUTS_MAX];
	struct put *puts[GROUP_PUTS_MAX];
	uint64_t ids[GROUP_PUTS_MAX]; /* they outlast the puts */
	uint32_t count;		      /* 0: it is idle */
};

struct putqueue {
	struct putqueue_deps deps;
	struct put *waiting;
	struct group groups[GROUPS_MAX];
	uint32_t busy_count;	/* of groups */
	int64_t awaited_raw_ns; /* no group has ended since then */
};

static void start_groups(struct putqueue *queue);

static void group_run(struct work *work)
{
	struct group *group = (struct group *)work;

	chunks_put(group->queue->deps.chunks, group->chunks, group->count);
}

static void group_done(struct work *work)
{
	struct group *group = (struct group *)work;
	struct putqueue *queue = group->queue;

	queue->busy_count--;
	queue->awaited_raw_ns = clock_raw_ns();
	for (uint32_t i = 0; i < group->count; i++) {
		struct put *put = group->puts[i];

		if (put->chunk.err == RFS_ERR_OK) {
			chunk_gc_stored(queue->deps.chunk_gc, put->chunk.id);
			cache_kept(queue->deps.cache, put->chunk.id);
		}
		put->done(put);
	}
	group->count = 0;
	start_groups(queue);
}

/* Two puts of one chunk would both find no file. A garbled one could then
 * replace the copy that the other has answered for (STORAGE.md F43). */
static bool may_start_next(const struct putqueue *queue)
{
	for (int i = 0; queue->waiting && i < GROUPS_MAX; i++)
		for (uint32_t j = 0; j < queue->groups[i].count; j++)
			if (queue->groups[i].ids[j] == queue->waiting->chunk.id)
				return false;
	return queue->waiting != NULL;
}

static void start_group(struct putqueue *queue, struct group *group)
{
	while (may_start_next(queue) && group->count < GROUP_PUTS_MAX) {
		struct put *put = DL_SHIFT(queue->waiting);

		group->puts[group->count] = put;
		group->ids[group->count] = put->chunk.id;
		group->chunks[group->count++] = &put->chunk;
	}
	if (queue->busy_count++ == 0)
		queue->awaited_raw_ns = clock_raw_ns();
	group->work.run = group_run;
	group->work.done = group_done;
	work_submit(queue->deps.pool, &group->work);
}

static void start_groups(struct putqueue *queue)
{
	for (int i = 0; i < GROUPS_MAX && may_start_next(queue); i++)
		if (queue->groups[i].count == 0)
			start_group(queue, &queue->groups[i]);
}

struct putqueue *putqueue_new(const struct putqueue_deps *deps)
{
	struct putqueue *queue = calloc(1, sizeof(*queue));

	if (!queue)
		return NULL;
	queue->deps = *deps;
	for (int i = 0; i < GROUPS_MAX; i++)
		queue->groups[i].queue = queue;
	return queue;
}

void putqueue_free(struct putqueue *queue)
{
	free(queue);
}

bool putqueue_is_stalled(const struct putqueue *queue)
{
	return queue->deps.has_chunk_dir &&
	       (staging_is_stalled(queue->deps.staging) ||
		(queue->busy_count > 0 &&
		 clock_raw_ns() - queue->awaited_raw_ns > STAGING_STALL_NS));
}

void putqueue_add(struct putqueue *queue, struct put *put)
{
	CHECK(put->done != NULL);
	if (put->staged) {
		staging_add(queue->deps.staging, put);
		return;
	}
	DL_APPEND(queue->waiting, put);
	start_groups(queue);
}
