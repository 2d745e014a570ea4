/* Makes commands wait if they would change inodes of a broken delegation whose
 * holder may still send changes (guards.h). Also records which sessions wait.
 */
#include "storaged/core/session/guards.h"

#include "storaged/core/op_table.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/session/session_record.h"

/* A waiting session's record has the key kind KEY_CHANGER, so that it is
 * removed together with the delegation. In place of an inode number, its key
 * has the session plus WAITER_BASE. Inode numbers are smaller. */
#define WAITER_BASE  (UINT64_C(1) << 63)
#define WAITER_BYTES 24u

/* --- waiters --- */

/* The record of one waiting session: an item for each inode that it waits for.
 */
struct waits {
	uint64_t session;
	uint32_t count;
	struct guards_waiter items[GUARDS_WAITS_MAX];
};

static bool seek_waits(struct kv *kv, uint64_t hold, uint64_t least_session,
		       struct waits *waits)
{
	struct bytes found, value;
	struct reader r;
	struct key key;
	uint64_t row;

	if (kv_seek(kv,
		    key_pair(&key, KEY_CHANGER, hold,
			     WAITER_BASE + least_session),
		    &found, &value) != RFS_ERR_OK ||
	    !key_is_pair(found, KEY_CHANGER, hold, &row))
		return false;
	if (value.bytes % WAITER_BYTES != 0 ||
	    value.bytes > GUARDS_WAITS_MAX * WAITER_BYTES) {
		kv_corrupt(kv);
		return false;
	}
	reader_init(&r, value.data, value.bytes);
	waits->session = row - WAITER_BASE;
	for (waits->count = 0; reader_left(&r) > 0; waits->count++) {
		struct guards_waiter *item = &waits->items[waits->count];

		item->session = waits->session;
		item->next_item = waits->count + 1;
		item->ino = reader_u64le(&r);
		item->since_ts_ns = (int64_t)reader_u64le(&r);
		item->tried_ts_ns = (int64_t)reader_u64le(&r);
	}
	return true;
}

static void write_item(struct writer *w, const struct guards_waiter *item)
{
	writer_u64le(w, item->ino);
	writer_u64le(w, (uint64_t)item->since_ts_ns);
	writer_u64le(w, (uint64_t)item->tried_ts_ns);
}

static bool has_given_up(const struct guards_waiter *waiter, int64_t now_ts_ns)
{
	return now_ts_ns - waiter->tried_ts_ns > GUARDS_WAITER_SILENCE_NS;
}

void guards_note_waiter(struct apply *a, uint64_t hold, uint64_t holder,
			uint64_t ino)
{
	const uint64_t session = a->command->session;
	struct guards_waiter tried = {
		.ino = ino, .since_ts_ns = a->ts_ns, .tried_ts_ns = a->ts_ns};
	uint8_t image[GUARDS_WAITS_MAX * WAITER_BYTES];
	struct waits earlier;
	struct writer w;
	struct key key;

	if (session == 0)
		return;
	if (!seek_waits(a->kv, hold, session, &earlier) ||
	    earlier.session != session)
		earlier.count = 0;
	writer_init(&w, image, sizeof(image));
	for (uint32_t i = 0; i < earlier.count; i++) {
		const struct guards_waiter *item = &earlier.items[i];

		if (has_given_up(item, a->ts_ns))
			continue;
		if (item->ino == ino)
			tried.since_ts_ns = item->since_ts_ns;
		else
			write_item(&w, item);
	}
	if (writer_bytes(&w) < sizeof(image))
		write_item(&w, &tried);
	kv_put(a->kv, key_pair(&key, KEY_CHANGER, hold, WAITER_BASE + session),
	       (struct bytes){image, writer_bytes(&w)});
	a->result->holder = holder;
}

bool guards_next_waiter(struct kv *kv, uint64_t hold, int64_t now_ts_ns,
			struct guards_waiter *waiter)
{
	struct session session;
	struct waits waits;

	for (uint64_t least = waiter->session;
	     seek_waits(kv, hold, least, &waits); least = waits.session + 1) {
		uint32_t i = waits.session == waiter->session
				     ? waiter->next_item
				     : 0;

		while (i < waits.count &&
		       has_given_up(&waits.items[i], now_ts_ns))
			i++;
		if (i < waits.count &&
		    sessions_load(kv, waits.session, &session) == RFS_ERR_OK) {
			*waiter = waits.items[i];
			return true;
		}
	}
	return false;
}

/* --- guards --- */

/* Advances *guard to the next broken (lapsed) delegation that delays changes on
 * behalf of a session other than `session`. Returns false at the end. */
static bool next_guard(struct kv *kv, uint64_t session, struct lapsed *guard)
{
	while (lapsed_next(kv, guard))
		if (guard->guardian != session && lapsed_guards(kv, guard))
			return true;
	return false;
}

static enum rfs_err wait_for(struct apply *a, const struct lapsed *guard,
			     uint64_t ino)
{
	guards_note_waiter(a, guard->number, guard->guardian, ino);
	return RFS_ERR_HELD;
}

/* Returns the inodes that a->command would change. The command must wait if a
 * broken delegation guards one of them.
 *
 * An open(2) with O_CREAT changes nothing if the file exists. A request for a
 * file's delegation does count as a change. If it were granted, its mount would
 * show data that cannot be committed (Q5).
 */
static struct lapsed_subjects changed_by(const struct apply *a)
{
	const enum command_op op = a->command->op;
	const struct lapsed_subjects subjects = lapsed_subjects_of(a);

	if (op == COMMAND_HOLD_FILE)
		return (struct lapsed_subjects){{a->command->ino}};
	if (op == COMMAND_MAKE_UNNAMED ||
	    (op_has(op, OP_MAKES_NAMED) && subjects.inos[0] != 0))
		return (struct lapsed_subjects){{0}};
	return subjects;
}

/* Returns the inode for which the command waits, or 0. A directory is preferred
 * to its file, because it tells users more in `raftfs locks`. */
static uint64_t find_guarded(const struct apply *a, const struct lapsed *guard,
			     const struct lapsed_subjects *subjects)
{
	if (lapsed_lets_remove(guard, a->command))
		return 0;
	for (size_t i = LAPSED_SUBJECTS; i-- > 0;) {
		const struct hold_run run = {subjects->inos[i],
					     subjects->inos[i]};

		if (run.first != 0 &&
		    hold_records_overlap(a->kv, guard->number, &run))
			return run.first;
	}
	return hold_records_moved_above(a->kv, guard->number, a->command);
}

enum rfs_err guards_admit(struct apply *a)
{
	const uint64_t session = a->command->session;
	struct lapsed guard = {.number = 0};

	if (a->hold != 0 || !next_guard(a->kv, session, &guard))
		return RFS_ERR_OK;
	const struct lapsed_subjects subjects = changed_by(a);

	do {
		const uint64_t ino = find_guarded(a, &guard, &subjects);

		if (ino != 0)
			return wait_for(a, &guard, ino);
	} while (next_guard(a->kv, session, &guard));
	return RFS_ERR_OK;
}

enum rfs_err guards_admit_late(struct apply *a, const struct lapsed *late)
{
	struct lapsed guard = {.number = 0};

	if (lapsed_guards(a->kv, late))
		return RFS_ERR_OK;
	while (next_guard(a->kv, a->command->session, &guard))
		if (hold_records_meet(a->kv, guard.number, late->number))
			return wait_for(a, &guard, 0);
	return RFS_ERR_OK;
}

bool guards_in_way(struct kv *kv, uint64_t session, const struct hold_run *run)
{
	struct lapsed guard = {.number = 0};

	while (next_guard(kv, session, &guard))
		if (hold_records_overlap(kv, guard.number, run))
			return true;
	return false;
}

bool guards_of_inode(struct kv *kv, uint64_t session, uint64_t ino,
		     struct lapsed *guard)
{
	guard->number = 0;
	while (next_guard(kv, session, guard))
		if (hold_records_overlap(kv, guard->number,
					 &(struct hold_run){ino, ino}))
			return true;
	return false;
}

bool guards_next_run(struct kv *kv, uint64_t session, uint64_t from,
		     struct hold_run *run)
{
	struct lapsed guard = {.number = 0};
	struct hold_run row;
	bool found = false;

	while (next_guard(kv, session, &guard))
		if (hold_records_run(kv, guard.number, from, &row) &&
		    (!found || row.first < run->first)) {
			*run = row;
			found = true;
		}
	return found;
}

uint64_t guards_find(struct kv *kv, uint64_t session)
{
	struct lapsed guard = {.number = 0};

	while (lapsed_next(kv, &guard))
		if (guard.guardian == session && lapsed_guards(kv, &guard))
			return guard.number;
	return 0;
}

enum rfs_err guards_admit_removals(struct apply *a)
{
	struct lapsed guard = {.number = 0};

	while (next_guard(a->kv, 0, &guard)) {
		guard.admits_removals = true;
		lapsed_save(a, &guard);
	}
	return RFS_ERR_OK;
}
