/* Writes chunks in groups, two at a time: while one waits for the disk, the
 * next is written. */
#include "storaged/data/putqueue.h"

#include <stdlib.h>

#include "common/check.h"
#include "common/list.h"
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
	uint32_t count;
	bool busy;
};

struct putqueue {
	struct putqueue_deps deps;
	struct put *waiting;
	struct group groups[GROUPS_MAX];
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

	for (uint32_t i = 0; i < group->count; i++) {
		struct put *put = group->puts[i];

		if (put->chunk.err == RFS_ERR_OK) {
			chunk_gc_stored(queue->deps.chunk_gc, put->chunk.id);
			cache_kept(queue->deps.cache, put->chunk.id);
		}
		put->done(put);
	}
	group->busy = false;
	start_groups(queue);
}

static void start_group(struct putqueue *queue, struct group *group)
{
	group->count = 0;
	while (queue->waiting && group->count < GROUP_PUTS_MAX) {
		struct put *put = DL_SHIFT(queue->waiting);

		group->puts[group->count] = put;
		group->chunks[group->count++] = &put->chunk;
	}
	group->busy = true;
	group->work.run = group_run;
	group->work.done = group_done;
	work_submit(queue->deps.pool, &group->work);
}

static void start_groups(struct putqueue *queue)
{
	for (int i = 0; i < GROUPS_MAX && queue->waiting; i++)
		if (!queue->groups[i].busy)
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
