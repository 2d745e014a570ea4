/* Plans the compaction of a file range of which snapshots or other past states
 * keep old extents. Each old or present extent is a "version". Versions that
 * overlap or continue each other in a chunk are joined to "runs". Some runs are
 * then chosen for one new chunk. Uses of a chunk elsewhere are estimated as in
 * waste.c. */
#include "storaged/core/compaction/layers.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "storaged/core/compaction/relocate.h"
#include "storaged/core/compaction/versions.h"

#define NEIGHBOURS_MAX (LAYERS_VERSIONS_MAX / 2)
#define ITEMS_MAX      (LAYERS_VERSIONS_MAX + 2 * NEIGHBOURS_MAX)
/* The most extents, old or present, that one planned rewrite moves. It is below
 * the limit of COMMAND_RELOCATE, because writers may add extents before that
 * command is applied. */
#define MOVES_MAX (RELOCATE_MOVES_MAX - RELOCATE_MOVES_MAX / 8)

_Static_assert(ITEMS_MAX < RELOCATE_READS_MAX, "an entry reaches all items");

/* Flags for `traits` in struct item (one old or present extent). A struct run
 * has the flags of all its items. */
/* the extent belongs to the examined range, not to a neighbour */
#define IS_OWN	   1u
#define IS_OLDEST  2u
#define IS_PRESENT 4u
#define IS_BESIDE  8u

/* An extent with data, as the present file or a kept past state has it. */
struct item {
	uint64_t chunk;
	uint64_t start;
	uint32_t chunk_offset;
	uint32_t bytes;
	uint32_t traits;
};

struct run {
	struct query_extent part;
	/* File offsets of the extents in this run: the lowest start, the lowest
	 * end and the highest end. */
	uint64_t from, first_end, last_end;
	/* estimate of how many bytes of the run's chunk are in use */
	uint64_t live_bytes;
	uint32_t count; /* number of old and present extents in the run */
	uint32_t traits;
	/* Identifies the windows (aligned file ranges) that the run touches;
	 * see border_of(). */
	uint64_t border;
};

enum layer { LAYER_BASE, LAYER_ABOVE, LAYER_OTHER };

/* The sets of runs (ranges of chunks) that may be copied into a new chunk, in
 * order of preference. GROUP_BASE has the runs that the oldest kept state of
 * the file uses. */
enum group {
	GROUP_BASE,
	GROUP_ABOVE,	/* the other runs that the present file uses */
	GROUP_WASTEFUL, /* runs in chunks with too many unused bytes */
	GROUP_HOLLOW,	/* runs in chunks that are at least half unused */
};

struct look {
	struct kv *kv;
	const struct waste_query *query;
	struct waste_plan *plan;
	struct versions walk;
	/* The present extent that reaches past the end of the examined range;
	 * all zero if there is no such extent. */
	struct chunkmap_extent last;
	uint32_t joinable_count;
	/* The number of `items` that end in the examined file range. They are
	 * the first elements of `items`, but only until collect_neighbours()
	 * adds other extents and sorts the array. */
	uint32_t own_count;
	uint32_t item_count;
	uint32_t run_count;
	struct plan_sum total; /* sum of all runs */
	struct item items[ITEMS_MAX];
	struct run runs[ITEMS_MAX];
};

static int order(uint64_t a, uint64_t b)
{
	return (a > b) - (a < b);
}

/* --- collecting --- */

static int chunk_order(const void *left, const void *right)
{
	const struct item *a = left, *b = right;

	return order(a->chunk, b->chunk);
}

static int item_order(const void *left, const void *right)
{
	const struct item *a = left, *b = right;

	if (a->chunk != b->chunk)
		return order(a->chunk, b->chunk);
	if (a->chunk_offset != b->chunk_offset)
		return order(a->chunk_offset, b->chunk_offset);
	return order(a->start, b->start);
}

static struct item item_of(const struct version *version, uint32_t traits)
{
	const struct chunkmap_extent *extent = &version->extent;

	if (version->after_ns == 0)
		traits |= IS_OLDEST;
	if (version->until_ns == VERSION_PRESENT)
		traits |= IS_PRESENT;
	return (struct item){extent->chunk, extent->start, extent->chunk_offset,
			     (uint32_t)(extent->end - extent->start), traits};
}

static void collect_own(struct look *l)
{
	struct waste_plan *plan = l->plan;
	struct version version, left = {.until_ns = 0};

	versions_begin(&l->walk, l->kv, plan->range.map, plan->range.from,
		       l->query->after_ns);
	for (uint32_t i = 0; i < LAYERS_VERSIONS_MAX &&
			     versions_next(&l->walk, plan->range.to, &version);
	     i++) {
		if (version.extent.chunk)
			l->items[l->item_count++] = item_of(&version, IS_OWN);
		l->joinable_count += versions_may_join(&left, &version);
		if (version.until_ns == VERSION_PRESENT)
			left = version;
	}
	l->own_count = l->item_count;
	qsort(l->items, l->item_count, sizeof(l->items[0]), item_order);
	const uint64_t next_end = versions_next_end(&l->walk);

	if (next_end > plan->range.to) {
		const struct chunkmap_extent *next = &l->walk.present.extent;

		if (next->end != UINT64_MAX && next->start < plan->range.to)
			l->last = *next;
		return;
	}
	plan->range.to = next_end - 1;
	if (next_end == l->walk.last.extent.end)
		plan->next_after_ns = l->walk.last.until_ns;
}

/* Collects the old and present extents that lie outside the examined range but
 * use one of its chunks. The search goes up to the file offset `to`. Returns
 * false if it stopped early, after NEIGHBOURS_MAX extents. */
static bool collect_until(struct look *l, uint64_t to)
{
	struct version version;

	for (uint32_t i = 0;
	     i < NEIGHBOURS_MAX && versions_next(&l->walk, to, &version); i++) {
		const bool sticks_out = version.until_ns == VERSION_PRESENT &&
					version.extent.end == l->last.end;
		const struct item item =
			item_of(&version, sticks_out ? IS_OWN : IS_BESIDE);

		if ((item.chunk && item.chunk == l->last.chunk) ||
		    bsearch(&item, l->items, l->own_count, sizeof(item),
			    chunk_order))
			l->items[l->item_count++] = item;
	}
	return versions_next_end(&l->walk) > to;
}

/* Loads the chunk record of items[first]. Returns the number of items from
 * `first` on that use this chunk. */
static uint32_t load_chunk(struct look *l, uint32_t first,
			   struct query_chunk *record)
{
	const uint64_t chunk = l->items[first].chunk;
	uint32_t end = first + 1;

	*record = (struct query_chunk){.bytes = 0};
	if (chunkmap_chunk(l->kv, chunk, record))
		kv_corrupt(l->kv);
	while (end < l->item_count && l->items[end].chunk == chunk)
		end++;
	return end - first;
}

/* Collects the extents outside the examined range that use the range's chunks.
 * They are most likely at the file offsets where a chunk was first written, so
 * the search covers those offsets. */
static void collect_neighbours(struct look *l)
{
	const struct machine_range range = l->query->range;
	uint64_t from = range.from, to = 0;
	struct query_chunk record;

	if (l->last.chunk)
		to = l->last.start - MIN(l->last.start, l->last.chunk_offset) +
		     COMMAND_CHUNK_MAX_BYTES;
	for (uint32_t i = 0, count; i < l->own_count; i += count) {
		const struct item *item = &l->items[i];
		const uint64_t start =
			item->start - MIN(item->start, item->chunk_offset);

		count = load_chunk(l, i, &record);
		if (count == record.refs + record.kept)
			continue;
		from = MIN(from, start);
		to = MAX(to, MAX(start + record.bytes, range.to));
	}
	collect_until(l, to);
	/* Also collect the extents before the examined range, but drop them
	 * again if there are too many. COMMAND_RELOCATE reads only a limited
	 * number of extents. If it began with so many, it would stop before it
	 * reaches the range. */
	if (from < range.from && l->query->after_ns == 0) {
		const uint32_t count = l->item_count;

		versions_begin(&l->walk, l->kv, range.map, from, 0);
		if (!collect_until(l, range.from))
			l->item_count = count;
	}
	if (l->item_count > l->own_count)
		qsort(l->items, l->item_count, sizeof(l->items[0]), item_order);
}

/* --- runs --- */

static bool continues_run(const struct run *run, const struct item *item)
{
	const struct query_extent *part = &run->part;
	const uint64_t end = part->chunk_offset + part->length;

	return run->count < MOVES_MAX &&
	       (item->chunk_offset < end ||
		(item->chunk_offset == end &&
		 item->start == part->offset + part->length));
}

/* Joins items[0] and the following items that overlap or continue it in the
 * chunk into one run, which is copied as a whole. */
static struct run make_run(const struct item *items, uint32_t count,
			   const struct query_chunk *record)
{
	struct run run = {.part = {.offset = items->start,
				   .chunk = items->chunk,
				   .chunk_bytes = record->bytes,
				   .chunk_offset = items->chunk_offset},
			  .from = UINT64_MAX,
			  .first_end = UINT64_MAX};

	memcpy(run.part.sha256, record->sha256, COMMAND_HASH_BYTES);
	do {
		const struct item *item = &items[run.count++];
		const uint64_t end = item->start + item->bytes;
		const uint32_t length =
			item->chunk_offset + item->bytes - items->chunk_offset;

		run.part.length = MAX(run.part.length, length);
		run.from = MIN(run.from, item->start);
		run.first_end = MIN(run.first_end, end);
		run.last_end = MAX(run.last_end, end);
		run.traits |= item->traits;
	} while (run.count < count && continues_run(&run, &items[run.count]));
	return run;
}

/* Compaction examines a file in aligned ranges called windows. A run, a range
 * of a chunk that extents use, may belong to several windows. Returns a number
 * that identifies the run's windows, or 0 if the run concerns only the examined
 * range.
 *
 * Only runs with the same number are copied into one chunk. Otherwise the
 * rewrites of two windows could move a run back and forth for ever.
 */
static uint64_t border_of(const struct look *l, const struct run *run)
{
	const uint64_t first = run->from / l->query->window_bytes;
	const uint64_t last = (run->last_end - 1) / l->query->window_bytes;

	if (first < last)
		return first << 16 | (last - first) << 2;
	if (!(run->traits & IS_BESIDE))
		return 0;
	return run->first_end <= l->plan->range.from ? 1 : 2;
}

/* All `items` are extents that use the same chunk. Joins them into runs, which
 * are contiguous ranges of that chunk. The runs that compaction may move are
 * added to l->runs. */
static void add_runs(struct look *l, const struct item *items, uint32_t count,
		     const struct query_chunk *record)
{
	const uint64_t users = (uint64_t)record->refs + record->kept;
	uint32_t end = l->run_count, own_count = 0;
	uint64_t near_bytes = 0;

	CHECK(count > 0);
	for (uint32_t i = 0; i < count;) {
		struct run run = make_run(items + i, count - i, record);

		near_bytes += run.part.length;
		i += run.count;
		if (!(run.traits & IS_OWN))
			continue;
		run.border = border_of(l, &run);
		l->runs[end++] = run;
		l->plan->is_shared |= run.border != 0;
		l->plan->seen_bytes += run.part.length;
	}
	for (uint32_t i = 0; i < count; i++)
		own_count += (items[i].traits & IS_OWN) != 0;
	const uint64_t live_bytes = near_bytes * MAX(users, count) / count;

	if (own_count < count ||
	    (count < users && plan_is_partly_dead(near_bytes, record->bytes)))
		l->plan->is_shared = true;
	if (count < users && !plan_is_partly_dead(live_bytes, record->bytes))
		return;
	for (; l->run_count < end; l->run_count++) {
		l->runs[l->run_count].live_bytes = live_bytes;
		plan_count(&l->total, &l->runs[l->run_count].part, live_bytes);
	}
}

static enum layer layer_of(const struct run *run)
{
	if (run->border)
		return LAYER_OTHER;
	if (run->traits & IS_OLDEST)
		return LAYER_BASE;
	return run->traits & IS_PRESENT ? LAYER_ABOVE : LAYER_OTHER;
}

static int run_order(const void *left, const void *right)
{
	const struct run *a = left, *b = right;

	if (layer_of(a) != layer_of(b))
		return order(layer_of(a), layer_of(b));
	if (a->border != b->border)
		return order(a->border, b->border);
	if (a->part.offset != b->part.offset)
		return order(a->part.offset, b->part.offset);
	return order(a->part.chunk, b->part.chunk);
}

static void make_runs(struct look *l)
{
	struct query_chunk record;

	for (uint32_t i = 0, count; i < l->item_count; i += count) {
		count = load_chunk(l, i, &record);
		add_runs(l, &l->items[i], count, &record);
	}
	qsort(l->runs, l->run_count, sizeof(l->runs[0]), run_order);
}

/* --- choosing --- */

static bool is_in(const struct look *l, const struct run *run, enum group group)
{
	const uint64_t live = run->live_bytes, whole = run->part.chunk_bytes;

	switch (group) {
	case GROUP_BASE:
		return layer_of(run) == LAYER_BASE;
	case GROUP_ABOVE:
		return layer_of(run) == LAYER_ABOVE;
	case GROUP_WASTEFUL:
		if (run->part.chunk & MACHINE_CHUNK_INLINE ||
		    plan_dead_need(&l->total) < WASTE_DEAD)
			return plan_is_partly_dead(live, whole);
		return live + live / WASTE_BUSY_SHARE < whole;
	case GROUP_HOLLOW:
		break;
	}
	return 2 * live <= whole;
}

/* Returns true if the two runs (ranges of chunks) are adjacent in the present
 * file, but their data is not contiguous in one chunk. Such a "seam" counts
 * only between present extents. A seam between old extents disappears anyway
 * when the past states expire. */
static bool has_seam(const struct run *left, const struct run *right)
{
	const struct query_extent *a = &left->part, *b = &right->part;

	return (left->traits & right->traits & IS_PRESENT) &&
	       a->offset + a->length == b->offset &&
	       (a->chunk != b->chunk ||
		a->chunk_offset + a->length != b->chunk_offset);
}

/* Computes *sum for one batch: the group's runs (ranges of chunks) from
 * l->runs[at] on, as many as fit into one command. Returns the index at which
 * the next batch begins. */
static uint32_t sum_batch(const struct look *l, enum group group, uint32_t at,
			  struct plan_sum *sum)
{
	const uint32_t bytes_max = group == GROUP_HOLLOW
					   ? WASTE_INLINE_MAX_BYTES
					   : l->query->window_bytes;
	const struct run *last = NULL;
	uint32_t count = 0, moves = 0;

	*sum = (struct plan_sum){.bytes = 0};
	for (; at < l->run_count && count < COMMAND_SOURCES_MAX; at++) {
		const struct run *run = &l->runs[at];

		if (!is_in(l, run, group))
			continue;
		if (last && (run->border != last->border ||
			     moves + run->count > MOVES_MAX ||
			     sum->bytes + run->part.length > bytes_max))
			break;
		plan_count(sum, &run->part, run->live_bytes);
		sum->seams += last && has_seam(last, run);
		sum->ends_early = run->last_end < l->query->range.to;
		moves += run->count;
		count++;
		last = run;
	}
	sum->breaks = sum->seams;
	return at;
}

static enum waste_need need_of(const struct look *l, enum group group,
			       const struct plan_sum *sum)
{
	const enum waste_need of_all = plan_dead_need(&l->total);
	const enum waste_need of_seams = plan_seam_need(sum);
	enum waste_need need = plan_dead_need(sum);

	/* Some chunks may be mostly unused, although the examined file range as
	 * a whole has few unused bytes. Copying data out of those chunks would
	 * free too little to be worth a log entry. So the urgency is limited to
	 * that of the whole range. */
	if (of_all < WASTE_DEAD)
		need = MIN(need, of_all);
	if (group == GROUP_BASE)
		return MAX(need, of_seams);
	if (group != GROUP_ABOVE)
		return need;
	/* Compaction never puts data of the file's oldest kept state and later
	 * writes into one chunk. So a range with such old data stays fragmented
	 * even after a rewrite. Mild fragmentation then does not justify a
	 * rewrite. */
	return of_seams == WASTE_SEAMS && layer_of(&l->runs[0]) == LAYER_BASE
		       ? WASTE_NONE
		       : of_seams;
}

static void plan_batch(struct look *l, enum group group, uint32_t first,
		       uint32_t end)
{
	struct waste_plan *plan = l->plan;

	plan->bytes = plan->count = 0;
	plan->reach = plan->range;
	for (uint32_t i = first; i < end; i++) {
		const struct run *run = &l->runs[i];

		if (!is_in(l, run, group))
			continue;
		plan->parts[plan->count++] = run->part;
		plan->bytes += (uint32_t)run->part.length;
		plan->reach.from = MIN(plan->reach.from, run->first_end - 1);
		plan->reach.to = MAX(plan->reach.to, run->last_end);
	}
}

/* Splits the group's runs (ranges of chunks to copy) into batches that each fit
 * one command. Puts the most urgent batch into l->plan. The search stops once
 * the plan's urgency is at least `enough`. */
static void choose_from(struct look *l, enum group group,
			enum waste_need enough)
{
	struct plan_sum sum;

	for (uint32_t first = 0, end;
	     first < l->run_count && l->plan->need < enough; first = end) {
		end = sum_batch(l, group, first, &sum);
		const enum waste_need need = need_of(l, group, &sum);

		if (need > l->plan->need || l->plan->count == 0) {
			l->plan->need = need;
			plan_batch(l, group, first, end);
		}
	}
}

static void choose(struct look *l)
{
	struct waste_plan *plan = l->plan;

	choose_from(l, GROUP_BASE, WASTE_DEAD);
	choose_from(l, GROUP_ABOVE, WASTE_DEAD);
	choose_from(l, GROUP_WASTEFUL, WASTE_DEAD);
	if (l->query->is_full)
		choose_from(l, GROUP_HOLLOW, WASTE_HOLLOW);
	plan->is_behind = plan_is_behind(&l->total);
	if (plan->need < WASTE_CRUMBS &&
	    l->joinable_count >= WASTE_CRUMBS_MIN) {
		plan->need = WASTE_CRUMBS;
		plan_batch(l, GROUP_BASE, 0, 0);
	}
}

enum rfs_err layers_look(struct kv *kv, const struct waste_query *query,
			 struct waste_plan *plan)
{
	struct look *l = malloc(sizeof(*l));

	if (!l)
		return RFS_ERR_NOMEM;
	memset(l, 0, offsetof(struct look, items));
	l->kv = kv;
	l->query = query;
	l->plan = plan;
	memset(plan, 0, offsetof(struct waste_plan, parts));
	plan->op = COMMAND_RELOCATE;
	plan->range = query->range;
	plan->after_ns = query->after_ns;
	collect_own(l);
	collect_neighbours(l);
	make_runs(l);
	choose(l);
	free(l);
	return kv->failed;
}
