/* Finds the waste in a window of a file.
 *
 * The state has no way from a chunk to its extents. So the uses of a chunk are
 * counted near the window, and those elsewhere are taken to be of the same
 * size. If no window has a need, each chunk is about as large as the sum of its
 * extents, or smaller: some of them are at most as large as the mean. */
#include "storaged/core/compaction/waste.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "storaged/core/record/chunkmap.h"
#include "storaged/core/compaction/compact.h"
#include "storaged/core/record/deferred.h"

#define NEIGHBOURS_MAX 2048u /* extents looked at on each side */

/* WASTE_CRUMBS: so many seams, and one for so many bytes. */
#define CRUMBS_MIN   16u
#define CRUMBS_BYTES 16384u
/* WASTE_SEAMS: a smaller window reads as fast in a few pieces. */
#define SEAMS_MIN_BYTES 65536u

/* A chunk that the window names. */
struct use {
	uint64_t chunk; /* first: uses are sorted by it */
	struct query_chunk record;
	uint32_t near_count; /* of its extents, in and around the window */
	uint64_t near_bytes;
	bool stays;
};

struct look {
	struct kv *kv;
	struct waste_plan *plan;
	uint64_t window_start;
	uint64_t window_end;
	uint32_t count;
	uint32_t use_count;
	struct chunkmap_extent extents[COMMAND_SOURCES_MAX]; /* not clipped */
	struct use uses[COMMAND_SOURCES_MAX];

	/* Of the extents that move: */
	uint64_t dead_bytes;
	uint32_t seams;	 /* between neighbours */
	uint32_t breaks; /* seams at which a read goes elsewhere */
};

/* --- counting uses --- */

static int chunk_order(const void *a, const void *b)
{
	const uint64_t left = *(const uint64_t *)a;
	const uint64_t right = *(const uint64_t *)b;

	return (left > right) - (left < right);
}

static struct use *use_of(struct look *l, uint64_t chunk)
{
	return bsearch(&chunk, l->uses, l->use_count, sizeof(l->uses[0]),
		       chunk_order);
}

static void count_use(struct look *l, const struct chunkmap_extent *extent)
{
	struct use *use = use_of(l, extent->chunk);

	if (!use)
		return;
	use->near_count++;
	use->near_bytes += extent->end - extent->start;
}

static enum rfs_err list_uses(struct look *l)
{
	uint64_t chunks[COMMAND_SOURCES_MAX];

	l->use_count = 0;
	if (l->count == 0)
		return RFS_ERR_OK;
	for (uint32_t i = 0; i < l->count; i++)
		chunks[i] = l->extents[i].chunk;
	qsort(chunks, l->count, sizeof(chunks[0]), chunk_order);
	for (uint32_t i = 0; i < l->count; i++) {
		if (i > 0 && chunks[i] == chunks[i - 1])
			continue;
		struct use *use = &l->uses[l->use_count++];

		*use = (struct use){.chunk = chunks[i]};
		if (chunkmap_chunk(l->kv, use->chunk, &use->record))
			return kv_corrupt(l->kv);
	}
	for (uint32_t i = 0; i < l->count; i++)
		count_use(l, &l->extents[i]);
	return RFS_ERR_OK;
}

static void count_between(struct look *l, uint64_t from, uint64_t to)
{
	const uint64_t map = l->plan->range.map;
	struct chunkmap_extent extent = {.start = 0};

	if (from >= to)
		return;
	enum rfs_err err = chunkmap_seek(l->kv, map, from, &extent);

	for (uint32_t i = 0; !err && extent.start < to && i < NEIGHBOURS_MAX;
	     i++) {
		count_use(l, &extent);
		err = chunkmap_next(l->kv, map, &extent);
	}
}

/* Other parts of a chunk are most likely where its write has put them. */
static void count_neighbours(struct look *l)
{
	uint64_t from = UINT64_MAX, to = 0;

	for (uint32_t i = 0; i < l->count; i++) {
		const struct chunkmap_extent *extent = &l->extents[i];
		const struct use *use = use_of(l, extent->chunk);
		const uint64_t start = extent->start -
				       MIN(extent->start, extent->chunk_offset);

		if (use->near_count == use->record.refs)
			continue;
		from = MIN(from, MIN(start, l->window_start));
		to = MAX(to, MAX(start + use->record.bytes, l->window_end));
	}
	count_between(l, from, l->extents[0].start);
	count_between(l, l->extents[l->count - 1].end, to);
}

/* --- judging --- */

/* The sum of all extents of the chunk, as estimated. */
static uint64_t live_bytes(const struct use *use)
{
	return use->near_bytes * use->record.refs / use->near_count;
}

static bool is_partly_dead(uint64_t live, uint64_t whole)
{
	return live + live / WASTE_DEAD_SHARE < whole;
}

static void judge_use(struct look *l, struct use *use)
{
	const uint32_t whole = use->record.bytes;
	const bool shared =
		use->near_count < use->record.refs || use->near_bytes > whole;

	use->stays = use->record.kept > 0 ||
		     (shared && !is_partly_dead(live_bytes(use), whole));
	l->plan->waits |= (shared || use->stays) &&
			  is_partly_dead(use->near_bytes, whole);
}

/* An extent that reaches out of the window has to be split. */
static bool may_move(struct look *l, const struct chunkmap_extent *extent,
		     const struct query_extent *part)
{
	const uint64_t map = l->plan->range.map;
	const uint64_t end = part->offset + part->length;

	return (extent->start == part->offset ||
		compact_may_join(l->kv, map, part->offset, extent->end)) &&
	       (extent->end == end ||
		compact_may_join(l->kv, map, end, extent->end));
}

static void count_seam(struct look *l, const struct query_extent *before,
		       const struct query_extent *part)
{
	if (before->offset + before->length != part->offset)
		return;
	const bool breaks =
		before->chunk != part->chunk ||
		before->chunk_offset + before->length != part->chunk_offset;

	l->breaks += breaks;
	if (breaks || compact_may_join(l->kv, l->plan->range.map, part->offset,
				       part->offset + part->length))
		l->seams++;
	else
		l->plan->waits = true;
}

static void plan_extent(struct look *l, const struct chunkmap_extent *extent)
{
	struct waste_plan *plan = l->plan;
	const struct use *use = use_of(l, extent->chunk);
	const uint64_t start = MAX(extent->start, plan->range.from);
	struct query_extent *part = &plan->parts[plan->count];

	*part = (struct query_extent){
		.offset = start,
		.length = MIN(extent->end, plan->range.to) - start,
		.chunk = extent->chunk,
		.chunk_bytes = use->record.bytes,
		.chunk_offset = extent->chunk_offset +
				(uint32_t)(start - extent->start),
	};
	memcpy(part->sha256, use->record.sha256, COMMAND_HASH_BYTES);
	if (use->stays || !may_move(l, extent, part)) {
		plan->waits |= !use->stays || l->count > 1;
		return;
	}
	if (plan->count++ > 0)
		count_seam(l, part - 1, part);
	plan->bytes += (uint32_t)part->length;
	l->dead_bytes += part->length * (use->record.bytes - live_bytes(use)) /
			 live_bytes(use);
}

static enum waste_need need_of(const struct look *l)
{
	const uint32_t bytes = l->plan->bytes;
	/* The end of a file that grows would be rewritten after each append. */
	const bool may_grow = l->dead_bytes == 0 &&
			      l->extents[l->count - 1].end < l->window_end;

	if (l->dead_bytes >= WASTE_DEAD_MIN_BYTES) {
		if (l->dead_bytes >= bytes && bytes <= WASTE_INLINE_MAX_BYTES)
			return WASTE_HOLLOW;
		if (is_partly_dead(bytes, bytes + l->dead_bytes))
			return WASTE_DEAD;
	}
	if (l->seams >= CRUMBS_MIN && l->seams >= bytes / CRUMBS_BYTES)
		return WASTE_CRUMBS;
	return l->breaks > 0 && bytes > SEAMS_MIN_BYTES && !may_grow
		       ? WASTE_SEAMS
		       : WASTE_NONE;
}

/* --- looking --- */

static enum rfs_err collect(struct look *l, struct machine_range range,
			    uint32_t window_bytes)
{
	struct chunkmap_extent extent = {.start = 0};
	enum rfs_err err = chunkmap_seek(l->kv, range.map, range.from, &extent);

	if (err)
		return err;
	range.from = MAX(range.from, extent.start);
	if (range.from >= range.to)
		return RFS_ERR_NOENT;
	l->window_start = range.from - range.from % window_bytes;
	l->window_end = range.to = l->window_start + window_bytes;
	l->count = 0;
	do {
		if (l->count == COMMAND_SOURCES_MAX) {
			range.to = extent.start;
			break;
		}
		l->extents[l->count++] = extent;
	} while (!chunkmap_next(l->kv, range.map, &extent) &&
		 extent.start < range.to);
	l->plan->range = range;
	return l->kv->failed;
}

enum rfs_err waste_look(struct kv *kv, struct machine_range range,
			uint32_t window_bytes, struct waste_plan *plan)
{
	struct look l; /* large, and used for every file: not cleared */
	struct bytes value;

	l.kv = kv;
	l.plan = plan;
	l.dead_bytes = l.seams = l.breaks = 0;
	plan->waits = false;
	plan->bytes = plan->count = 0;
	enum rfs_err err = collect(&l, range, window_bytes);

	if (!err)
		err = list_uses(&l);
	if (err)
		return err;
	count_neighbours(&l);
	for (uint32_t i = 0; i < l.use_count; i++)
		judge_use(&l, &l.uses[i]);
	for (uint32_t i = 0; i < l.count; i++)
		plan_extent(&l, &l.extents[i]);
	plan->need = need_of(&l);
	if (plan->need &&
	    (!deferred_get(kv, DEFERRED_MAP, range.map, &value) ||
	     !deferred_get(kv, DEFERRED_REMAP, range.map, &value)))
		plan->need = WASTE_NONE;
	return kv->failed;
}

void waste_command(const struct waste_plan *plan,
		   uint8_t image[WASTE_IMAGE_BYTES], struct command *command)
{
	struct writer w;

	writer_init(&w, image, (size_t)WASTE_IMAGE_BYTES);
	for (uint32_t i = 0; i < plan->count; i++) {
		const struct query_extent *part = &plan->parts[i];
		const struct command_source source = {
			.at = (uint32_t)(part->offset - plan->range.from),
			.bytes = (uint32_t)part->length,
			.chunk_offset = part->chunk_offset,
			.chunk = part->chunk,
		};

		command_source_write(&w, &source);
	}
	*command = (struct command){.op = COMMAND_COMPACT,
				    .target = plan->range.map,
				    .offset = plan->range.from,
				    .sources = {image, writer_bytes(&w)}};
}
