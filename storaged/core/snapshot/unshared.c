/* Counts the bytes that deleting each snapshot would free. The "owner" of a
 * saved extent is the only past state that shows it. The count sums the chunk
 * bytes that have only one owner. It reads, in this order:
 *
 *	undo records --> present extents --> chunks that have changed --> done
 */
#include "storaged/core/snapshot/unshared.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/table.h"
#include "common/treehash.h"
#include "storaged/core/machine.h"
#include "storaged/core/objects/catalog.h"
#include "storaged/core/snapshot/undo.h"

/* If only one snapshot or undo point contains some data, it is the "owner" of
 * that data. An owner is identified by its log time. Data without such an owner
 * gets one of the following values. */
/* The data is only in past states that have no name, and are kept for a limited
 * period (the retention window). */
#define WINDOW INT64_C(-2)
/* The data is in the present tree, or is in a snapshot or undo point and also
 * in another past state. */
#define SHARED INT64_C(-1)
/* The data is only in past states that have expired or were deleted. */
#define NOBODY INT64_C(0)

struct use {
	uint32_t from, to; /* offsets in the chunk */
	int64_t owner;
};

struct chunk {
	struct table_link link;
	uint64_t id;
	uint32_t bytes;
	bool is_unsent; /* the chunk waits for its upload */
	uint32_t count, capacity;
	/* The number of extents that use the chunk, according to its record. */
	uint64_t expected;
	struct use *uses;
};

struct sum {
	struct table_link link;
	uint64_t owner;
	uint64_t bytes;
};

/* The two newest past states (moments) at or before until_ns. They are cached,
 * because most undo records have the same time as the previous one. */
struct viewers {
	int64_t until_ns;
	struct moment newer, older; /* all zero if there is no such moment */
	/* True if the past state `newer` is kept only because it has a name, as
	 * a snapshot does. Deleting that name would end the state. */
	bool ends_at_removal;
};

struct named {
	int64_t ts_ns;
	uint64_t next_ino;
};

struct unshared {
	enum {
		IN_SNAPSHOTS,
		IN_UNDO_POINTS,
		IN_PAST,
		IN_PRESENT,
		IN_REST
	} stage;
	struct undo_extent last; /* the extent that was read last */
	struct viewers viewers;
	/* The snapshots and undo points. Sorted by log time once all are read.
	 */
	struct named *named;
	size_t named_count, named_capacity;
	/* The scan of the KEY_NAMED or KEY_EXPIRING records continues after
	 * this log time. */
	int64_t member_ns;
	/* Chunks for which the walk has found some, but not all, of the extents
	 * that use them. */
	struct table chunks;
	struct table sums;
	/* The bytes that only unnamed past states use (WINDOW), and that are in
	 * small chunks which came inside log entries. */
	uint64_t inline_bytes;
	/* Likewise, the bytes in whole chunks that wait for their upload. */
	uint64_t unsent_bytes;
	uint32_t use_count, uses_max;
	/* Chunks that several extents use may be sampled: only one in `stride`
	 * of them is counted. With 1, all are counted. */
	uint64_t stride;
	bool saw_change;
	bool lacks_memory;
};

/* --- sums --- */

static void credit(struct unshared *u, int64_t owner, uint64_t chunk_id,
		   uint64_t bytes)
{
	if (owner == SHARED || owner == NOBODY)
		return;
	if (owner == WINDOW && (chunk_id & MACHINE_CHUNK_INLINE))
		u->inline_bytes += bytes;
	struct sum *sum = table_find(&u->sums, (uint64_t)owner);

	if (sum != NULL) {
		sum->bytes += bytes;
		return;
	}
	if ((sum = malloc(sizeof(*sum))) != NULL) {
		*sum = (struct sum){.owner = (uint64_t)owner, .bytes = bytes};
		if (table_add(&u->sums, sum, &sum->link, &sum->owner))
			return;
	}
	free(sum);
	u->lacks_memory = true;
}

static void credit_whole(struct unshared *u, int64_t owner,
			 const struct chunk *chunk, uint64_t bytes)
{
	if (owner == WINDOW && chunk->is_unsent)
		u->unsent_bytes += bytes;
	credit(u, owner, chunk->id, bytes);
}

static int use_order(const void *left, const void *right)
{
	const struct use *a = left, *b = right;

	return (a->from > b->from) - (a->from < b->from);
}

/* For a chunk that several owners (snapshots, or the present tree) use: finds
 * the byte ranges that only one owner uses, and adds each to that owner's sum.
 *
 * The loop visits the used ranges in the order of their start. `far` is the
 * range that ends last among those visited. The visited ranges of all other
 * owners end at or before rival_to. So only the owner of `far` uses the bytes
 * from rival_to to far.to.
 */
static void credit_parts(struct unshared *u, struct chunk *chunk)
{
	struct use far = {.owner = NOBODY};
	uint32_t rival_to = 0;

	qsort(chunk->uses, chunk->count, sizeof(far), use_order);
	for (uint32_t i = 0; i < chunk->count; i++) {
		const struct use *use = &chunk->uses[i];

		if (use->owner != far.owner)
			rival_to = MAX(rival_to, MIN(use->to, far.to));
		if (use->to > far.to)
			far = *use;
		const uint32_t from = MAX(use->from, rival_to);
		const uint32_t to = i + 1 < chunk->count
					    ? MIN(far.to, use[1].from)
					    : far.to;

		if (from < to)
			credit(u, far.owner, chunk->id,
			       (to - from) * u->stride);
	}
}

static int64_t owner_of_chunk(const struct chunk *chunk)
{
	int64_t owner = NOBODY;

	for (uint32_t i = 0; i < chunk->count; i++) {
		const int64_t other = chunk->uses[i].owner;

		if (other != NOBODY && other != owner)
			owner = owner == NOBODY ? other : SHARED;
	}
	return owner;
}

/* --- chunks --- */

static void drop(struct unshared *u, struct chunk *chunk)
{
	u->use_count -= chunk->count;
	table_remove(&u->chunks, chunk);
	free(chunk->uses);
	free(chunk);
}

/* Adds the chunk's bytes to the sums of the snapshots that use it, and forgets
 * the chunk. If only one snapshot uses the chunk, deleting that snapshot would
 * free the whole chunk. So the chunk's unused bytes are added too in that case.
 */
static void settle(struct unshared *u, struct chunk *chunk)
{
	const int64_t owner = owner_of_chunk(chunk);

	if (owner == SHARED)
		credit_parts(u, chunk);
	else
		credit_whole(u, owner, chunk, chunk->bytes * u->stride);
	drop(u, chunk);
}

/* Returns true if the chunk belongs to the sample. Uses the high bits of the
 * hash, because the low bits choose the table's bucket. */
static bool is_sampled(const struct unshared *u, uint64_t id)
{
	return (treehash_inode(id) >> 32) % u->stride == 0;
}

static void halve_sample(struct unshared *u)
{
	struct chunk *chunk;

	u->stride *= 2;
	table_for_each (&u->chunks, chunk)
		if (!is_sampled(u, chunk->id))
			drop(u, chunk);
}

static bool make_room(struct chunk *chunk)
{
	if (chunk->count < chunk->capacity)
		return true;
	const uint32_t capacity = 2 * chunk->count + 1;
	struct use *uses = realloc(chunk->uses, capacity * sizeof(*uses));

	if (uses == NULL)
		return false;
	chunk->uses = uses;
	chunk->capacity = capacity;
	return true;
}

static void add_use(struct unshared *u, struct chunk *chunk,
		    const struct chunkmap_extent *extent, int64_t owner)
{
	const uint32_t from = extent->chunk_offset;
	const uint32_t bytes =
		owner == NOBODY ? 0 : (uint32_t)(extent->end - extent->start);

	if (chunk == NULL || !make_room(chunk)) {
		u->lacks_memory = true;
		return;
	}
	chunk->uses[chunk->count++] = (struct use){from, from + bytes, owner};
	u->use_count++;
	if (chunk->count == chunk->expected)
		settle(u, chunk);
	else if (u->use_count > u->uses_max && u->stride < UINT32_MAX)
		halve_sample(u);
}

static struct chunk describe(struct kv *kv, uint64_t id,
			     const struct query_chunk *record)
{
	return (struct chunk){.id = id,
			      .bytes = record->bytes,
			      .is_unsent = catalog_is_waiting(kv, id),
			      .expected =
				      (uint64_t)record->refs + record->kept};
}

/* Returns NULL if out of memory. */
static struct chunk *add_chunk(struct unshared *u, const struct chunk *model)
{
	struct chunk *chunk = malloc(sizeof(*chunk));

	if (chunk == NULL)
		return NULL;
	*chunk = *model;
	if (table_add(&u->chunks, chunk, &chunk->link, &chunk->id))
		return chunk;
	free(chunk);
	return NULL;
}

/* --- moments with a name --- */

static int named_order(const void *left, const void *right)
{
	const struct named *a = left, *b = right;

	return (a->ts_ns > b->ts_ns) - (a->ts_ns < b->ts_ns);
}

static void add_named(struct unshared *u, const struct moment *moment)
{
	if (u->named_count == u->named_capacity) {
		const size_t capacity = 2 * u->named_capacity + 8;
		struct named *grown =
			realloc(u->named, capacity * sizeof(*grown));

		u->lacks_memory |= grown == NULL;
		if (grown == NULL)
			return;
		u->named = grown;
		u->named_capacity = capacity;
	}
	u->named[u->named_count++] =
		(struct named){moment->ts_ns, moment->next_ino};
}

static void step_in_named(struct unshared *u, struct kv *kv)
{
	const bool is_last = u->stage == IN_UNDO_POINTS;
	const enum key_kind set = is_last ? KEY_EXPIRING : KEY_NAMED;
	struct moment moment;

	for (uint32_t i = 0; i < UNSHARED_STEP_RECORDS; i++) {
		u->member_ns = moment_after(kv, set, u->member_ns);
		if (!u->member_ns)
			break;
		if (moment_of_member(kv, set, u->member_ns, &moment) ==
		    RFS_ERR_OK)
			add_named(u, &moment);
	}
	if (u->member_ns)
		return;
	u->stage = is_last ? IN_PAST : IN_UNDO_POINTS;
	if (is_last && u->named_count > 0)
		qsort(u->named, u->named_count, sizeof(*u->named), named_order);
}

/* Returns the newest snapshot or undo point at or before the log time ts_ns;
 * all zero if there is none. */
static struct named named_up_to(const struct unshared *u, int64_t ts_ns)
{
	size_t low = 0, high = u->named_count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (u->named[middle].ts_ns <= ts_ns)
			low = middle + 1;
		else
			high = middle;
	}
	return low > 0 ? u->named[low - 1] : (struct named){0, 0};
}

/* --- the past --- */

static void find_viewers(struct viewers *v, struct kv *kv, int64_t until_ns)
{
	*v = (struct viewers){.until_ns = until_ns};
	if (moment_up_to(kv, until_ns, &v->newer) != RFS_ERR_OK)
		return;
	v->ends_at_removal = v->newer.name[0] != '\0' &&
			     !moment_is_in(kv, KEY_WINDOW, v->newer.ts_ns);
	(void)!moment_up_to(kv, v->newer.ts_ns - 1, &v->older);
}

static bool shows(const struct moment *moment, uint64_t map, int64_t after_ns)
{
	return moment->ts_ns > after_ns && map < moment->next_ino;
}

/* Returns the log time of the only snapshot that contains this old extent. If
 * there is no such snapshot, returns WINDOW, SHARED or NOBODY. The extent is in
 * the past states up to saved->ts_ns that are newer than the previous saved
 * value of the same key (V1). */
static int64_t owner_of(struct unshared *u, struct kv *kv,
			const struct undo_extent *saved)
{
	const bool has_earlier = u->last.map == saved->map &&
				 u->last.extent.end == saved->extent.end;
	const int64_t after_ns = has_earlier ? u->last.ts_ns : 0;
	struct viewers *v = &u->viewers;

	if (v->until_ns != saved->ts_ns)
		find_viewers(v, kv, saved->ts_ns);
	if (!shows(&v->newer, saved->map, after_ns))
		return NOBODY;
	const struct named named = named_up_to(u, saved->ts_ns);

	if (!v->newer.name[0] &&
	    (named.ts_ns <= after_ns || saved->map >= named.next_ino))
		return WINDOW;
	return v->ends_at_removal && !shows(&v->older, saved->map, after_ns)
		       ? v->newer.ts_ns
		       : SHARED;
}

static void take_saved(struct unshared *u, struct kv *kv,
		       const struct undo_extent *saved)
{
	const uint64_t id = saved->extent.chunk;
	struct chunk *chunk = table_find(&u->chunks, id);
	struct query_chunk record;

	if (chunk != NULL) {
		add_use(u, chunk, &saved->extent, owner_of(u, kv, saved));
		return;
	}
	if (chunkmap_chunk(kv, id, &record) != RFS_ERR_OK) {
		kv_corrupt(kv);
		return;
	}
	const struct chunk found = describe(kv, id, &record);

	if (record.refs == 0 && record.kept == 1)
		credit_whole(u, owner_of(u, kv, saved), &found, found.bytes);
	else if (is_sampled(u, id))
		add_use(u, add_chunk(u, &found), &saved->extent,
			owner_of(u, kv, saved));
}

/* --- stages --- */

static void step_in_past(struct unshared *u, struct kv *kv)
{
	for (uint32_t i = 0; i < UNSHARED_STEP_RECORDS; i++) {
		struct undo_extent saved = u->last;

		saved.ts_ns++;
		if (undo_seek_extent(kv, &saved) != RFS_ERR_OK) {
			u->last = (struct undo_extent){.map = 0};
			u->stage = IN_PRESENT;
			return;
		}
		if (saved.extent.chunk != 0)
			take_saved(u, kv, &saved);
		u->last = saved;
	}
}

static void step_in_present(struct unshared *u, struct kv *kv)
{
	struct chunkmap_extent *extent = &u->last.extent;
	struct bytes found, value;
	struct key key;
	enum rfs_err err = kv_seek(
		kv, key_pair(&key, KEY_EXTENT, u->last.map, extent->end),
		&found, &value);

	for (uint32_t i = 0;
	     err == RFS_ERR_OK &&
	     key_is_any_pair(found, KEY_EXTENT, &u->last.map, &extent->end);
	     i++) {
		if (i == UNSHARED_STEP_RECORDS ||
		    chunkmap_extent_decode(kv, extent->end, value, extent))
			return;
		struct chunk *chunk = table_find(&u->chunks, extent->chunk);

		if (chunk != NULL)
			add_use(u, chunk, extent, SHARED);
		err = kv_next(kv, &found, &value);
	}
	u->stage = IN_REST;
}

/* Handles a chunk for which the walk found fewer extents than expected, because
 * some were removed meanwhile. A chunk that no longer exists is not counted:
 * compaction may have moved bytes that present files still use. */
static void step_in_rest(struct unshared *u, struct kv *kv)
{
	struct chunk *chunk = table_first(&u->chunks);
	struct query_chunk record;

	u->saw_change = true;
	if (chunkmap_chunk(kv, chunk->id, &record) == RFS_ERR_OK)
		settle(u, chunk);
	else
		drop(u, chunk);
}

enum rfs_err unshared_step(struct unshared *u, struct kv *kv)
{
	if (u->stage == IN_SNAPSHOTS)
		step_in_named(u, kv);
	if (u->stage == IN_UNDO_POINTS)
		step_in_named(u, kv);
	if (u->stage < IN_PAST)
		return kv->failed ? kv->failed : RFS_ERR_BUSY;
	if (u->stage == IN_PAST) {
		step_in_past(u, kv);
	} else if (table_count(&u->chunks) == 0) {
		table_fini(&u->chunks);
		return RFS_ERR_OK;
	} else if (u->stage == IN_PRESENT) {
		step_in_present(u, kv);
	} else {
		step_in_rest(u, kv);
	}
	if (kv->failed)
		return kv->failed;
	return u->lacks_memory ? RFS_ERR_NOMEM : RFS_ERR_BUSY;
}

uint64_t unshared_bytes(const struct unshared *u, int64_t ts_ns)
{
	const struct sum *sum = table_find(&u->sums, (uint64_t)ts_ns);

	return sum != NULL ? sum->bytes : 0;
}

uint64_t unshared_window_bytes(const struct unshared *u)
{
	return unshared_bytes(u, WINDOW);
}

uint64_t unshared_window_inline_bytes(const struct unshared *u)
{
	return u->inline_bytes;
}

uint64_t unshared_window_unsent_bytes(const struct unshared *u)
{
	return u->unsent_bytes;
}

bool unshared_is_estimate(const struct unshared *u)
{
	return u->stride > 1 || u->saw_change;
}

struct unshared *unshared_new(uint32_t uses_max)
{
	struct unshared *u = malloc(sizeof(*u));

	if (u != NULL)
		*u = (struct unshared){.uses_max = uses_max, .stride = 1};
	return u;
}

void unshared_free(struct unshared *u)
{
	struct chunk *chunk;

	if (u == NULL)
		return;
	table_for_each (&u->chunks, chunk)
		drop(u, chunk);
	table_fini(&u->chunks);
	while (table_count(&u->sums) > 0)
		free(table_shift(&u->sums));
	table_fini(&u->sums);
	free(u->named);
	free(u);
}
