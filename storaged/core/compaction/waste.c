/* Finds unused chunk bytes and needless extents in a "window", an aligned range
 * of a file.
 *
 * The state has no index from a chunk to its extents. So only the extents near
 * the window are counted. A chunk's other extents are assumed to have the same
 * mean size. This estimate cannot hide waste from all windows, because some
 * window has extents that are no larger than the true mean. So if no window
 * needs a rewrite, no chunk is much larger than the sum of its extents.
 */
#include "storaged/core/compaction/waste.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "storaged/core/record/chunkmap.h"
#include "storaged/core/compaction/layers.h"
#include "storaged/core/compaction/versions.h"
#include "storaged/core/record/deferred.h"
#include "storaged/core/snapshot/undo.h"

/* the most extents that are read on each side of the examined range */
#define NEIGHBOURS_MAX 2048u

/* A chunk that extents in the examined file range (the window) use. */
struct use {
	uint64_t chunk; /* must be the first field, for chunk_order() */
	struct query_chunk record;
	uint32_t near_count; /* number of its extents in and near the window */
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
	/* The extents that overlap the examined range. They may reach beyond
	 * it. */
	struct chunkmap_extent extents[COMMAND_SOURCES_MAX];
	struct use uses[COMMAND_SOURCES_MAX];
	/* totals of the extents that the rewrite would copy */
	struct plan_sum sum;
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

/* Counts the extents that lie outside the examined file range (the window) but
 * use one of its chunks. They are most likely at the file offsets where a chunk
 * was first written, so the search covers those offsets. */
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

/* Estimates the total length of all extents that use the chunk. */
static uint64_t live_bytes(const struct use *use)
{
	return use->near_bytes * use->record.refs / use->near_count;
}

static void judge_use(struct use *use)
{
	const uint32_t whole = use->record.bytes;
	const bool shared =
		use->near_count < use->record.refs || use->near_bytes > whole;

	use->stays = shared && !plan_is_partly_dead(live_bytes(use), whole);
}

/* Returns true if the result for the examined file range depends on extents
 * outside it. That is so if they share a chunk with the range, and a change to
 * them could leave unused bytes in that chunk. Call it before
 * count_neighbours(). */
static bool depends_on_others(const struct look *l)
{
	for (uint32_t i = 0; i < l->use_count; i++) {
		const struct use *use = &l->uses[i];

		if (use->near_count < use->record.refs &&
		    (l->count > 1 ||
		     plan_is_partly_dead(use->near_bytes, use->record.bytes)))
			return true;
	}
	return false;
}

static void count_seam(struct look *l, const struct query_extent *before,
		       const struct query_extent *part)
{
	if (before->offset + before->length != part->offset)
		return;
	l->sum.seams++;
	l->sum.breaks +=
		before->chunk != part->chunk ||
		before->chunk_offset + before->length != part->chunk_offset;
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
	plan->seen_bytes += part->length;
	if (use->stays)
		return;
	if (plan->count++ > 0)
		count_seam(l, part - 1, part);
	plan->bytes += (uint32_t)part->length;
	plan_count(&l->sum, part, live_bytes(use));
}

static void judge(struct look *l)
{
	struct waste_plan *plan = l->plan;

	plan->is_shared = depends_on_others(l);
	count_neighbours(l);
	for (uint32_t i = 0; i < l->use_count; i++)
		judge_use(&l->uses[i]);
	l->sum = (struct plan_sum){.ends_early = l->extents[l->count - 1].end <
						 l->window_end};
	for (uint32_t i = 0; i < l->count; i++)
		plan_extent(l, &l->extents[i]);
	plan->need = MAX(plan_dead_need(&l->sum), plan_seam_need(&l->sum));
	plan->is_behind = plan_is_behind(&l->sum);
}

/* --- looking --- */

static void collect(struct look *l)
{
	struct machine_range *range = &l->plan->range;
	struct chunkmap_extent extent = {.start = 0};
	enum rfs_err err =
		chunkmap_seek(l->kv, range->map, range->from, &extent);

	for (l->count = 0; !err && extent.start < range->to;
	     err = chunkmap_next(l->kv, range->map, &extent)) {
		if (l->count == COMMAND_SOURCES_MAX) {
			range->to = extent.start;
			return;
		}
		l->extents[l->count++] = extent;
	}
}

/* Returns true if a snapshot or other past state keeps an old extent of this
 * file that ends in [first_end, last_end]. */
static bool has_undo(const struct look *l, uint64_t first_end,
		     uint64_t last_end)
{
	const uint64_t map = l->plan->range.map;
	struct undo_extent saved = {.map = map, .extent = {.end = first_end}};

	return !undo_seek_extent(l->kv, &saved) && saved.map == map &&
	       saved.extent.end <= last_end;
}

/* Plans a COMMAND_COMPACT, which moves only present extents. That command
 * cannot split or free an extent that a snapshot or other past state needs.
 * Returns false if the range has such an extent, or if kv has failed. */
static bool judge_present(struct kv *kv, const struct waste_query *query,
			  struct waste_plan *plan)
{
	/* `l` is not zeroed: it is large, and this runs for every file. */
	struct look l;

	l.kv = kv;
	l.plan = plan;
	l.window_end = query->range.to;
	l.window_start = l.window_end - query->window_bytes;
	memset(plan, 0, offsetof(struct waste_plan, parts));
	plan->op = COMMAND_COMPACT;
	plan->range = query->range;
	if (has_undo(&l, l.window_start + 1, l.window_end))
		return false;
	collect(&l);
	if (l.count == 0 || list_uses(&l) != RFS_ERR_OK)
		return false;
	const uint64_t end = l.extents[l.count - 1].end;

	if ((l.extents[0].start < l.window_start || end > l.window_end) &&
	    has_undo(&l, l.window_start, end))
		return false;
	for (uint32_t i = 0; i < l.use_count; i++)
		if (l.uses[i].record.kept > 0)
			return false;
	judge(&l);
	return true;
}

enum rfs_err waste_look(struct kv *kv, struct waste_query query,
			struct waste_plan *plan)
{
	uint64_t map = query.range.map, from = query.range.from;
	struct bytes value;

	if (!versions_find(kv, &map, &from) || map != query.range.map ||
	    from >= query.range.to)
		return kv->failed ? kv->failed : RFS_ERR_NOENT;
	if (from > query.range.from)
		query.after_ns = 0;
	query.range.from = from;
	query.range.to = from - from % query.window_bytes + query.window_bytes;
	if (!judge_present(kv, &query, plan) ||
	    (query.is_full && plan->need == WASTE_DEAD)) {
		const enum rfs_err err = layers_look(kv, &query, plan);

		if (err)
			return err;
	}
	plan->is_deferred =
		plan->need && (!deferred_get(kv, DEFERRED_MAP, map, &value) ||
			       !deferred_get(kv, DEFERRED_REMAP, map, &value));
	if (plan->is_deferred)
		plan->need = WASTE_NONE;
	return kv->failed;
}
