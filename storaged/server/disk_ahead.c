/* Lists a few chunks on the loop, and lets a worker start their reads. */
#include "storaged/server/disk_ahead.h"

#include <stdlib.h>

#include "storaged/core/machine.h"
#include "storaged/core/query.h"
#include "storaged/store/chunks.h"

#define READ_MIN_BYTES (256u * 1024)
#define GROWTH	       4u /* of Linux's read-ahead, from one step to the next */
#define EXTENTS_MAX    16u
#define PLANS_MAX      2u /* more would take the workers from real reads */

struct disk_ahead_plan {
	struct work work; /* first: a work is its plan */
	struct disk_ahead *ahead;
	uint32_t extent_count;
	uint32_t chunk_count;
	struct {
		uint64_t id;
		uint32_t bytes; /* from the chunk's start */
	} chunks[EXTENTS_MAX];
};

/* A read that is longer than all before it belongs to a stream that begins.
 * Later, the client has several reads under way by itself. */
uint64_t disk_ahead_bytes(uint64_t offset, uint32_t length)
{
	return length >= READ_MIN_BYTES && offset < length
		       ? GROWTH * (uint64_t)length
		       : 0;
}

static bool note_extent(void *ctx, const struct query_extent *extent)
{
	struct disk_ahead_plan *plan = ctx;

	if (extent->chunk != 0 && !(extent->chunk & MACHINE_CHUNK_INLINE)) {
		plan->chunks[plan->chunk_count].id = extent->chunk;
		plan->chunks[plan->chunk_count++].bytes =
			extent->chunk_offset + (uint32_t)extent->length;
	}
	return ++plan->extent_count < EXTENTS_MAX;
}

static void start_reads(struct work *work)
{
	const struct disk_ahead_plan *plan = (struct disk_ahead_plan *)work;

	for (uint32_t i = 0; i < plan->chunk_count; i++)
		chunks_prefetch(plan->ahead->chunks, plan->chunks[i].id,
				plan->chunks[i].bytes);
}

static void end_plan(struct work *work)
{
	struct disk_ahead_plan *plan = (struct disk_ahead_plan *)work;

	plan->ahead->plan_count--;
	free(plan);
}

struct disk_ahead_plan *disk_ahead_plan(struct disk_ahead *ahead, struct kv *kv,
					uint64_t ino, uint64_t offset,
					uint64_t bytes)
{
	struct disk_ahead_plan *plan = malloc(sizeof(*plan));

	if (plan == NULL)
		return NULL;
	*plan = (struct disk_ahead_plan){
		.work = {.run = start_reads, .done = end_plan}, .ahead = ahead};
	if (query_map(kv, ino, offset, bytes, note_extent, plan) ==
		    RFS_ERR_OK &&
	    plan->chunk_count > 0)
		return plan;
	free(plan);
	return NULL;
}

void disk_ahead_start(struct disk_ahead_plan *plan)
{
	if (plan == NULL || plan->ahead->plan_count == PLANS_MAX) {
		free(plan);
		return;
	}
	plan->ahead->plan_count++;
	work_submit(plan->ahead->pool, &plan->work);
}
