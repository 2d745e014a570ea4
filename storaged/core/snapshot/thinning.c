/* Chooses which past states (moments) the default retention window drops when
 * it is too large. Each call examines one moment, by the list of old values
 * that are saved for it. */
#include "storaged/core/snapshot/thinning.h"

#include <sys/param.h>

#include "storaged/core/snapshot/history.h"

/* The first pass drops a past state if the time between the two neighbouring
 * states is at most 1/1024 of the newer neighbour's age. Each further pass
 * allows a gap four times as large. */
#define FINEST_SHIFT 10u
/* The number of the last and most aggressive pass over the past states. That
 * pass drops any state that keeps much overwritten data, however large a gap in
 * time this leaves. */
#define BOLDEST	     5u
#define WORTH_MAX    256u
#define STEP_RECORDS 64u

struct neighbours {
	struct moment older; /* all zero if `moment` is the oldest */
	struct moment moment, newer;
};

static int64_t oldest_ns(struct kv *kv, const struct meta *meta)
{
	return moment_after(kv, KEY_WINDOW, meta->history.since_ns - 1);
}

/* Loads the past state at ts_ns and the next newer one. Returns false if the
 * state has left the retention window, or is its newest. */
static bool load_with_newer(struct kv *kv, int64_t ts_ns, struct neighbours *n)
{
	const int64_t newer_ns = moment_after(kv, KEY_WINDOW, ts_ns);

	return newer_ns && moment_is_in(kv, KEY_WINDOW, ts_ns) &&
	       moment_load(kv, ts_ns, &n->moment) == RFS_ERR_OK &&
	       moment_load(kv, newer_ns, &n->newer) == RFS_ERR_OK;
}

/* Returns true if the past state `earlier` uses the same saved old value of
 * this key as `moment` does. `moment` must have a saved value for the key. */
static bool is_shared(struct kv *kv, struct bytes key,
		      const struct moment *moment, const struct moment *earlier)
{
	return !undo_is_newer(key, earlier) &&
	       undo_after(kv, key, earlier->ts_ns - 1) == moment->ts_ns;
}

/* --- worth --- */

static bool has_name_at(struct kv *kv, const struct moment *moment,
			struct bytes key)
{
	struct inode inode;
	struct bytes value;
	struct reader r;

	if (undo_get(kv, moment, key, &value) != RFS_ERR_OK)
		return false;
	reader_init(&r, value.data, value.bytes);
	inode_read(&r, key_first_number(key.data), &inode);
	return inode.nlink > 0;
}

/* Continues to count the "worth" of n->moment: the number of deleted files
 * whose last version only that past state shows. Returns true if the count is
 * complete, or above worth_max. */
static bool count_worth(struct thinning_count *count, struct kv *kv,
			const struct neighbours *n, uint32_t worth_max)
{
	const int64_t ts_ns = n->moment.ts_ns;
	struct bytes found;
	struct key room;
	uint64_t ino;

	if (count->ts_ns != ts_ns)
		*count = (struct thinning_count){.ts_ns = ts_ns};
	for (uint32_t i = 0; i < STEP_RECORDS; i++) {
		if (count->worth > worth_max ||
		    undo_seek_at(kv,
				 key_number(&room, KEY_INODE, count->next_ino),
				 ts_ns, &found) != RFS_ERR_OK ||
		    !key_is_number(found, KEY_INODE, &ino)) {
			count->ts_ns = 0;
			return true;
		}
		const struct bytes key = key_number(&room, KEY_INODE, ino);

		count->worth += !has_name_at(kv, &n->newer, key) &&
				has_name_at(kv, &n->moment, key) &&
				!is_shared(kv, key, &n->moment, &n->older);
		count->next_ino = ino + 1;
	}
	return false;
}

/* --- data --- */

/* Returns true if this past state keeps more than much_bytes of overwritten
 * data, or at least STEP_RECORDS extents. Data that the window's oldest state
 * also shows does not count, because dropping states in between cannot free it.
 */
static bool holds_much(const struct thinning *thinning, struct kv *kv,
		       const struct meta *meta, const struct moment *moment)
{
	struct chunkmap_extent extent;
	uint64_t map = 0, end = 0, bytes = 0;
	struct bytes key, value;
	struct moment oldest;
	struct key room;

	if (moment_load(kv, oldest_ns(kv, meta), &oldest) != RFS_ERR_OK)
		return false;
	for (uint32_t i = 0; i < STEP_RECORDS; i++) {
		if (undo_seek_at(kv, key_pair(&room, KEY_EXTENT, map, end + 1),
				 moment->ts_ns, &key) != RFS_ERR_OK ||
		    !key_is_any_pair(key, KEY_EXTENT, &map, &end))
			break;
		key = key_pair(&room, KEY_EXTENT, map, end);
		if (!is_shared(kv, key, moment, &oldest) &&
		    undo_get(kv, moment, key, &value) == RFS_ERR_OK &&
		    chunkmap_extent_decode(kv, end, value, &extent) ==
			    RFS_ERR_OK)
			bytes += extent.end - extent.start;
		if (bytes > thinning->much_bytes || i + 1 == STEP_RECORDS)
			return true;
	}
	return false;
}

/* --- passes --- */

static void add_item(struct thinning *thinning, const struct neighbours *n)
{
	struct writer w;

	writer_init(&w,
		    thinning->items +
			    thinning->item_count++ * COMMAND_THINNED_BYTES,
		    COMMAND_THINNED_BYTES);
	writer_u64le(&w, (uint64_t)n->older.ts_ns);
	writer_u64le(&w, (uint64_t)n->moment.ts_ns);
	writer_u64le(&w, (uint64_t)n->newer.ts_ns);
}

static bool fits_pass(const struct thinning *thinning, struct kv *kv,
		      const struct meta *meta, const struct neighbours *n)
{
	if (!history_may_thin(meta, &n->moment))
		return false;
	if (thinning->boldness == BOLDEST)
		return holds_much(thinning, kv, meta, &n->moment);
	const int64_t age_ns = meta->ts_ns - n->newer.ts_ns;

	return n->newer.ts_ns - n->older.ts_ns <= age_ns >>
	       (FINEST_SHIFT - 2 * thinning->boldness);
}

/* Decides whether to drop the next past state (moment). Returns false if this
 * pass over the retention window has reached the newest moment. */
static bool judge_next(struct thinning *thinning, struct kv *kv,
		       const struct meta *meta)
{
	struct neighbours n;

	if (!moment_is_in(kv, KEY_WINDOW, thinning->kept_ns)) {
		thinning->kept_ns = thinning->passed_ns = oldest_ns(kv, meta);
		thinning->item_count = 0;
	}
	const int64_t ts_ns = moment_after(kv, KEY_WINDOW, thinning->passed_ns);

	if (!ts_ns || !load_with_newer(kv, ts_ns, &n) ||
	    moment_load(kv, thinning->kept_ns, &n.older) != RFS_ERR_OK)
		return false;
	const bool fits = thinning->count.ts_ns == ts_ns ||
			  fits_pass(thinning, kv, meta, &n);

	if (fits &&
	    !count_worth(&thinning->count, kv, &n, thinning->allowed_worth))
		return true;
	if (fits && thinning->count.worth <= thinning->allowed_worth)
		add_item(thinning, &n);
	else
		thinning->kept_ns = ts_ns;
	thinning->passed_ns = ts_ns;
	return true;
}

/* Starts the next pass over the past states, which drops them more readily than
 * the previous pass. Returns false if no pass is left.
 *
 * The last pass, BOLDEST, may leave gaps of more than a quarter of a state's
 * age. It is skipped if oldest_worth is 0, which means that no deleted file
 * depends on the oldest state alone. Dropping the oldest state is then better
 * than such a gap.
 */
static bool begin_bolder_pass(struct thinning *thinning)
{
	thinning->kept_ns = 0;
	if (thinning->boldness < BOLDEST - (thinning->oldest_worth == 0)) {
		thinning->boldness++;
		return true;
	}
	if (thinning->spares_worth ||
	    thinning->allowed_worth == thinning->oldest_worth)
		return false;
	thinning->boldness = 0;
	thinning->allowed_worth = MIN(MAX(1, 4 * thinning->allowed_worth),
				      thinning->oldest_worth);
	return true;
}

enum thinning_result thinning_step(struct thinning *thinning, struct kv *kv,
				   const struct meta *meta)
{
	struct neighbours oldest = {.older.ts_ns = 0};

	if (thinning->knows_oldest && judge_next(thinning, kv, meta))
		return thinning->item_count == COMMAND_THINNED_MAX
			       ? THINNING_CHOSEN
			       : THINNING_BUSY;
	if (thinning->item_count > 0)
		return THINNING_CHOSEN;
	if (!load_with_newer(kv, oldest_ns(kv, meta), &oldest))
		return thinning->spares_worth ? THINNING_SPARED : THINNING_LAST;
	if (!thinning->knows_oldest) {
		if (thinning->count.ts_ns != oldest.moment.ts_ns)
			thinning->second_ns = oldest.newer.ts_ns;
		thinning->knows_oldest =
			count_worth(&thinning->count, kv, &oldest, WORTH_MAX);
		thinning->oldest_worth = MIN(thinning->count.worth, WORTH_MAX);
		thinning->oldest_ns = oldest.moment.ts_ns;
		return THINNING_BUSY;
	}
	/* oldest_worth is the number of deleted files that only the oldest
	 * state shows. It must be counted again if the oldest or the second
	 * oldest state was dropped meanwhile. Files of the second oldest state
	 * may now be in the oldest state alone. */
	const bool is_same = thinning->oldest_ns == oldest.moment.ts_ns &&
			     thinning->second_ns == oldest.newer.ts_ns;

	if (is_same && begin_bolder_pass(thinning))
		return THINNING_BUSY;
	if (is_same && thinning->spares_worth && thinning->oldest_worth > 0)
		return THINNING_SPARED;
	*thinning = (struct thinning){.much_bytes = thinning->much_bytes,
				      .spares_worth = thinning->spares_worth};
	if (!is_same)
		return THINNING_BUSY;
	add_item(thinning, &oldest);
	return THINNING_CHOSEN;
}

struct command thinning_command(const struct thinning *thinning)
{
	return (struct command){
		.op = COMMAND_THIN_WINDOW,
		.data = {thinning->items,
			 thinning->item_count * COMMAND_THINNED_BYTES}};
}

void thinning_applied(struct thinning *thinning, uint64_t ended_count)
{
	if (ended_count < thinning->item_count) {
		thinning->kept_ns = 0;
		thinning->count.ts_ns = 0;
	}
	thinning->item_count = 0;
}

/* --- the oldest part --- */

bool thinning_is_last(struct kv *kv, const struct meta *meta)
{
	return !moment_after(kv, KEY_WINDOW, oldest_ns(kv, meta));
}

bool thinning_has_past(struct kv *kv, const struct meta *meta)
{
	return meta->history.due_ns || !thinning_is_last(kv, meta);
}

int64_t thinning_shortened_ns(struct kv *kv, const struct meta *meta)
{
	const int64_t first_ns = oldest_ns(kv, meta);
	struct moment last;

	/* Cut off about the oldest quarter of the retention window. Let the new
	 * window begin at the last saved state within that quarter, because
	 * that state still shows the tree at the time of the cut. */
	if (moment_up_to(kv, first_ns + (meta->ts_ns - first_ns) / 4, &last) ==
		    RFS_ERR_OK &&
	    last.ts_ns > first_ns)
		return last.ts_ns;
	return first_ns + 1;
}
