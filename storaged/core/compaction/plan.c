/* Rates how urgently a file range needs compaction (STORAGE.md), and builds the
 * log command for a planned rewrite. */
#include "storaged/core/compaction/plan.h"

#include <stdlib.h>

#include "storaged/core/command_fields.h"

/* A range counts as fragmented (WASTE_CRUMBS) only if the writes that made it
 * had at most this size on average. */
#define CRUMBS_BYTES 16384u
/* A range with only a few extents (WASTE_SEAMS) is rewritten only if it has
 * more bytes than this. Less data reads as fast in a few pieces as in one. */
#define SEAMS_MIN_BYTES 65536u
#define BEHIND_SHARE	3u

void plan_count(struct plan_sum *sum, const struct query_extent *part,
		uint64_t live_bytes)
{
	sum->bytes += part->length;
	if (part->chunk & MACHINE_CHUNK_INLINE)
		sum->packed_bytes += part->length;
	if (live_bytes < part->chunk_bytes)
		sum->dead_bytes += part->length *
				   (part->chunk_bytes - live_bytes) /
				   live_bytes;
}

enum waste_need plan_dead_need(const struct plan_sum *sum)
{
	const uint64_t dead_bytes = sum->dead_bytes;

	if (dead_bytes < WASTE_DEAD_MIN_BYTES)
		return WASTE_NONE;
	if (dead_bytes >= sum->bytes && sum->bytes <= WASTE_INLINE_MAX_BYTES)
		return WASTE_HOLLOW;
	if (dead_bytes >
	    sum->packed_bytes / WASTE_DEAD_SHARE +
		    (sum->bytes - sum->packed_bytes) / WASTE_BUSY_SHARE)
		return WASTE_DEAD;
	return dead_bytes > sum->bytes / WASTE_DEAD_SHARE ? WASTE_SEAMS
							  : WASTE_NONE;
}

enum waste_need plan_seam_need(const struct plan_sum *sum)
{
	/* Estimate the number of writes from the boundaries between extents
	 * ("seams"). An overwrite makes two boundaries, and an append makes
	 * one. */
	const uint32_t writes = sum->dead_bytes ? sum->seams / 2 : sum->seams;
	/* The end of a growing file is left alone; otherwise each append would
	 * cause a rewrite. */
	const bool may_grow = sum->dead_bytes == 0 && sum->ends_early;

	if (sum->seams >= WASTE_CRUMBS_MIN &&
	    writes >= sum->bytes / CRUMBS_BYTES)
		return WASTE_CRUMBS;
	return sum->breaks > 0 && sum->bytes > SEAMS_MIN_BYTES && !may_grow
		       ? WASTE_SEAMS
		       : WASTE_NONE;
}

bool plan_is_behind(const struct plan_sum *sum)
{
	return sum->dead_bytes > sum->bytes / BEHIND_SHARE;
}

static int source_order(const void *left, const void *right)
{
	const struct command_source *a = left, *b = right;

	if (a->chunk != b->chunk)
		return a->chunk < b->chunk ? -1 : 1;
	return (a->chunk_offset > b->chunk_offset) -
	       (a->chunk_offset < b->chunk_offset);
}

void plan_command(const struct waste_plan *plan,
		  uint8_t image[WASTE_IMAGE_BYTES], struct command *command)
{
	struct command_source sources[COMMAND_SOURCES_MAX];
	const bool relocates = plan->op == COMMAND_RELOCATE;
	uint32_t copied = 0;
	struct writer w;

	*command = (struct command){.op = plan->op,
				    .target = plan->range.map,
				    .offset = plan->range.from};
	for (uint32_t i = 0; i < plan->count; i++) {
		const struct query_extent *part = &plan->parts[i];
		const uint64_t in_range = part->offset - plan->range.from;

		sources[i] = (struct command_source){
			.at = relocates ? copied : (uint32_t)in_range,
			.bytes = (uint32_t)part->length,
			.chunk_offset = part->chunk_offset,
			.chunk = part->chunk,
		};
		copied += sources[i].bytes;
	}
	if (relocates) {
		command->offset = plan->reach.from;
		command->length = plan->reach.to - plan->reach.from;
		command_set_after_ns(command, plan->after_ns);
	}
	if (relocates && plan->count > 1)
		qsort(sources, plan->count, sizeof(sources[0]), source_order);
	writer_init(&w, image, (size_t)WASTE_IMAGE_BYTES);
	for (uint32_t i = 0; i < plan->count; i++)
		command_source_write(&w, &sources[i]);
	command->sources = (struct bytes){image, writer_bytes(&w)};
}
