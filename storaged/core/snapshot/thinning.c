/* Chooses which past states (moments) the default retention window drops when
 * it is too large. Each call examines one moment, by the list of old values
 * that are saved for it. */
#include "storaged/core/snapshot/thinning.h"

#include "storaged/core/snapshot/history.h"

/* A pass drops a past state if the time between the two neighbouring states is
 * at most the newer neighbour's age, shifted right by so many bits. */
#define FINEST_SHIFT   10u
#define OLD_SHIFT      6u
#define COARSEST_SHIFT 2u
#define PASS_SHIFT     2u

#define STEP_RECORDS	64u
#define SHORTENED_SHARE 16

struct neighbours {
	struct moment older, moment, newer;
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

/* --- deleted files --- */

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

enum deleted { DELETED_NONE, DELETED_FOUND, DELETED_UNKNOWN };

/* Continues to search n->moment for a deleted file whose last version only that
 * past state shows. */
static enum deleted find_deleted(struct thinning *thinning, struct kv *kv,
				 const struct neighbours *n)
{
	const int64_t ts_ns = n->moment.ts_ns;
	struct bytes found;
	struct key room;
	uint64_t ino;

	if (thinning->searched_ns != ts_ns)
		thinning->next_ino = 0;
	thinning->searched_ns = 0;
	for (uint32_t i = 0; i < STEP_RECORDS; i++) {
		if (undo_seek_at(
			    kv,
			    key_number(&room, KEY_INODE, thinning->next_ino),
			    ts_ns, &found) != RFS_ERR_OK ||
		    !key_is_number(found, KEY_INODE, &ino))
			return DELETED_NONE;
		const struct bytes key = key_number(&room, KEY_INODE, ino);

		if (!has_name_at(kv, &n->newer, key) &&
		    has_name_at(kv, &n->moment, key) &&
		    !is_shared(kv, key, &n->moment, &n->older))
			return DELETED_FOUND;
		thinning->next_ino = ino + 1;
	}
	thinning->searched_ns = ts_ns;
	return DELETED_UNKNOWN;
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

/* Decides whether to drop the next past state (moment). Returns false at the
 * end of this pass. */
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
	/* The moment shows the tree until the next one begins. */
	const int64_t age_ns = meta->ts_ns - n.newer.ts_ns;

	if (thinning->reach == THINNING_OLD && age_ns < THINNING_DAY_NS)
		return false;
	const bool fits =
		history_may_thin(meta, &n.moment) &&
		n.newer.ts_ns - n.older.ts_ns <= age_ns >> thinning->age_shift;
	const enum deleted deleted =
		fits ? find_deleted(thinning, kv, &n) : DELETED_FOUND;

	if (deleted == DELETED_UNKNOWN)
		return true;
	if (deleted == DELETED_NONE)
		add_item(thinning, &n);
	else
		thinning->kept_ns = ts_ns;
	thinning->passed_ns = ts_ns;
	return true;
}

void thinning_begin(struct thinning *thinning, enum thinning_reach reach)
{
	static const uint32_t first_shifts[] = {
		[THINNING_OLD] = OLD_SHIFT,
		[THINNING_GENTLY] = FINEST_SHIFT,
		[THINNING_AT_ONCE] = COARSEST_SHIFT,
	};

	*thinning = (struct thinning){.reach = reach,
				      .age_shift = first_shifts[reach]};
}

enum thinning_result thinning_step(struct thinning *thinning, struct kv *kv,
				   const struct meta *meta)
{
	if (judge_next(thinning, kv, meta))
		return thinning->item_count == COMMAND_THINNED_MAX
			       ? THINNING_CHOSEN
			       : THINNING_BUSY;
	if (thinning->item_count > 0)
		return THINNING_CHOSEN;
	if (thinning->reach == THINNING_OLD ||
	    thinning->age_shift == COARSEST_SHIFT)
		return THINNING_DONE;
	thinning->age_shift -= PASS_SHIFT;
	thinning->kept_ns = 0;
	return THINNING_BUSY;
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
	if (ended_count < thinning->item_count)
		thinning->kept_ns = thinning->searched_ns = 0;
	thinning->item_count = 0;
}

/* --- the oldest part --- */

bool thinning_is_pinned(struct kv *kv, const struct meta *meta)
{
	return meta->history.pinned_from_ns &&
	       meta->history.pinned_from_ns <= oldest_ns(kv, meta);
}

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
	const int64_t cut_ns =
		first_ns + (meta->ts_ns - first_ns) / SHORTENED_SHARE;
	struct moment last;

	/* The last saved state before the cut stays, because it still shows the
	 * tree at that time. */
	if (moment_up_to(kv, cut_ns, &last) == RFS_ERR_OK &&
	    last.ts_ns > first_ns)
		return last.ts_ns;
	return first_ns + 1;
}
