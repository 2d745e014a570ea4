/* Stores delegations and leases ("holds"). Each has a set of inode numbers,
 * kept as sorted ranges ("rows") that never overlap. */
#include "storaged/core/session/hold_records.h"

#include "storaged/core/record/dirent.h"
#include "storaged/core/record/keys.h"

/* The most records of an ended delegation or lease that one log entry removes.
 */
#define REAP_BUSY  16u
#define HOLD_BYTES 33u
/* began_file_ns and the bits of a turn follow, as far as they are not 0. */
#define BEGAN_BYTES  8u
#define TURN_BYTES   1u
#define ONLY_READERS 1u
#define SHOWN	     2u

/* Bits of the flags byte in a stored struct hold. */
#define RECALLED 1u
#define LEASED	 2u
#define FAILED	 4u
#define SHARED	 8u
#define YIELDS	 16u
#define WAITS	 32u
#define OF_FILES 64u
#define LAPSES	 128u
/* One flag bit has two meanings. It stores hold.is_whole if LAPSES is set, and
 * means YIELDS otherwise. */
#define WHOLE YIELDS
/* One flag bit has two meanings. It stores hold.guards if LAPSES is set, and
 * means OF_FILES otherwise. */
#define GUARDS OF_FILES

static enum rfs_err decode(struct kv *kv, uint64_t number, struct bytes value,
			   struct hold *hold)
{
	struct reader r;

	if (value.bytes != HOLD_BYTES &&
	    value.bytes != HOLD_BYTES + BEGAN_BYTES &&
	    value.bytes != HOLD_BYTES + BEGAN_BYTES + TURN_BYTES)
		return kv_corrupt(kv);
	reader_init(&r, value.data, value.bytes);
	hold->number = number;
	hold->session = reader_u64le(&r);
	const uint8_t bits = reader_u8(&r);

	hold->recalled = bits & RECALLED;
	hold->leased = bits & LEASED;
	hold->failed = bits & FAILED;
	hold->shared = bits & SHARED;
	hold->yields = (bits & YIELDS) && !(bits & LAPSES);
	hold->waits = bits & WAITS;
	hold->of_files = (bits & OF_FILES) && !(bits & LAPSES);
	hold->lapses = bits & LAPSES;
	hold->is_whole = (bits & WHOLE) && (bits & LAPSES);
	hold->guards = (bits & GUARDS) && (bits & LAPSES);
	hold->wanted = reader_u64le(&r);
	hold->heard_ts_ns = (int64_t)reader_u64le(&r);
	hold->done = reader_u64le(&r);
	hold->began_file_ns =
		reader_left(&r) > 0 ? (int64_t)reader_u64le(&r) : 0;
	const uint8_t turn = reader_left(&r) > 0 ? reader_u8(&r) : 0;

	hold->only_readers = turn & ONLY_READERS;
	hold->is_shown = turn & SHOWN;
	return RFS_ERR_OK;
}

void hold_records_save(struct apply *a, const struct hold *hold)
{
	const uint8_t turn = (uint8_t)((hold->only_readers ? ONLY_READERS : 0) |
				       (hold->is_shown ? SHOWN : 0));
	uint8_t image[HOLD_BYTES + BEGAN_BYTES + TURN_BYTES];
	struct key key;
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, hold->session);
	writer_u8(&w, (uint8_t)((hold->recalled ? RECALLED : 0) |
				(hold->leased ? LEASED : 0) |
				(hold->failed ? FAILED : 0) |
				(hold->shared ? SHARED : 0) |
				(hold->yields ? YIELDS : 0) |
				(hold->waits ? WAITS : 0) |
				(hold->lapses ? LAPSES : 0) |
				(hold->is_whole ? WHOLE : 0) |
				(hold->guards ? GUARDS : 0) |
				(hold->of_files ? OF_FILES : 0)));
	writer_u64le(&w, hold->wanted);
	writer_u64le(&w, (uint64_t)hold->heard_ts_ns);
	writer_u64le(&w, hold->done);
	if (hold->began_file_ns != 0 || turn != 0)
		writer_u64le(&w, (uint64_t)hold->began_file_ns);
	if (turn != 0)
		writer_u8(&w, turn);
	kv_put(a->kv, key_number(&key, KEY_HOLD, hold->number),
	       (struct bytes){image, writer_bytes(&w)});
}

bool hold_records_next(struct kv *kv, struct hold *hold)
{
	struct bytes found, value;
	struct key key;
	uint64_t number;

	return kv_seek(kv, key_number(&key, KEY_HOLD, hold->number + 1), &found,
		       &value) == RFS_ERR_OK &&
	       key_is_number(found, KEY_HOLD, &number) &&
	       decode(kv, number, value, hold) == RFS_ERR_OK;
}

bool hold_records_find(struct kv *kv, uint64_t number, struct hold *hold)
{
	hold->number = number - 1;
	return hold_records_next(kv, hold) && hold->number == number;
}

bool hold_records_run(struct kv *kv, uint64_t hold, uint64_t ino,
		      struct hold_run *run)
{
	struct bytes found, value;
	struct reader r;
	struct key key;

	if (kv_seek(kv, key_pair(&key, KEY_HELD, hold, ino), &found, &value) !=
		    RFS_ERR_OK ||
	    !key_is_pair(found, KEY_HELD, hold, &run->last))
		return false;
	reader_init(&r, value.data, value.bytes);
	run->first = reader_u64le(&r);
	if (r.bad)
		kv_corrupt(kv);
	return !r.bad;
}

bool hold_records_overlap(struct kv *kv, uint64_t hold,
			  const struct hold_run *wanted)
{
	struct hold_run run;

	return hold_records_run(kv, hold, wanted->first, &run) &&
	       run.first <= wanted->last;
}

/* Returns true if the sets of numbers of two delegations overlap, after `base`
 * is subtracted from the numbers of `hold`. */
static bool meet_from(struct kv *kv, uint64_t hold, uint64_t base,
		      uint64_t other)
{
	struct hold_run run = {0, 0}, others = {0, 0};

	while (hold_records_run(kv, hold, base + others.first, &run) &&
	       hold_records_run(kv, other, run.first - base, &others) &&
	       others.first < HOLD_PATH_BASE)
		if (others.first <= run.last - base)
			return true;
	return false;
}

bool hold_records_meet(struct kv *kv, uint64_t hold, uint64_t other)
{
	return meet_from(kv, hold, 0, other) ||
	       meet_from(kv, hold, HOLD_PATH_BASE, other);
}

static uint64_t named_above(struct kv *kv, uint64_t hold, uint64_t dir,
			    struct bytes name)
{
	struct dirent_place place;

	if (dirent_find(kv, dir, name, &place) != RFS_ERR_OK)
		return 0;
	const uint64_t row = HOLD_PATH_BASE + place.ino;

	return hold_records_overlap(kv, hold, &(struct hold_run){row, row})
		       ? place.ino
		       : 0;
}

uint64_t hold_records_moved_above(struct kv *kv, uint64_t hold,
				  const struct command *command)
{
	if (command->op != COMMAND_RENAME)
		return 0;
	const uint64_t ino = named_above(kv, hold, command->ino, command->name);

	return ino == 0 && (command->flags & COMMAND_EXCHANGE)
		       ? named_above(kv, hold, command->target,
				     command->target_name)
		       : ino;
}

static void put_row(struct apply *a, uint64_t hold, struct hold_run run)
{
	uint8_t image[8];
	struct key key;
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, run.first);
	kv_put(a->kv, key_pair(&key, KEY_HELD, hold, run.last),
	       (struct bytes){image, sizeof(image)});
}

static void delete_row(struct apply *a, uint64_t hold, struct hold_run run)
{
	struct key key;

	kv_del(a->kv, key_pair(&key, KEY_HELD, hold, run.last));
}

/* Each stored row is a range of inode numbers. Rows that the new range overlaps
 * or touches are merged with it. */
int64_t hold_records_add(struct apply *a, uint64_t hold, struct hold_run run)
{
	struct hold_run next;
	int64_t growth = 1;

	while (hold_records_run(a->kv, hold, run.first > 0 ? run.first - 1 : 0,
				&next) &&
	       next.first <= run.last + 1) {
		delete_row(a, hold, next);
		growth--;
		if (next.first < run.first)
			run.first = next.first;
		if (next.last > run.last)
			run.last = next.last;
	}
	put_row(a, hold, run);
	return growth;
}

int64_t hold_records_remove(struct apply *a, uint64_t hold, struct hold_run run)
{
	struct hold_run row;
	int64_t growth = 0;

	while (hold_records_run(a->kv, hold, run.first, &row) &&
	       row.first <= run.last) {
		delete_row(a, hold, row);
		growth += (row.first < run.first) + (row.last > run.last) - 1;
		if (row.first < run.first)
			put_row(a, hold,
				(struct hold_run){row.first, run.first - 1});
		if (row.last > run.last)
			put_row(a, hold,
				(struct hold_run){run.last + 1, row.last});
	}
	return growth;
}

void hold_records_end(struct apply *a, uint64_t hold)
{
	const struct hold ended = {.number = hold, .session = HOLD_ENDED};

	hold_records_save(a, &ended);
}

static bool is_over(const struct apply *a, const struct hold *hold)
{
	return hold->session == HOLD_ENDED ||
	       (hold->waits &&
		a->ts_ns - hold->heard_ts_ns > HOLD_WRITER_SILENCE_NS);
}

/* Removes one of the delegation's KEY_CHANGER records, which name sessions that
 * changed or wait for its inodes (lapsed.c, guards.c). Returns false if none is
 * left. */
static bool delete_changer(struct apply *a, uint64_t hold)
{
	struct bytes found, value;
	struct key key;
	uint64_t ino;

	if (kv_seek(a->kv, key_pair(&key, KEY_CHANGER, hold, 0), &found,
		    &value) != RFS_ERR_OK ||
	    !key_is_pair(found, KEY_CHANGER, hold, &ino))
		return false;
	kv_del(a->kv, key_pair(&key, KEY_CHANGER, hold, ino));
	return true;
}

void hold_records_reap(struct apply *a)
{
	struct hold hold = {.number = 0};
	struct hold_run run;
	struct key key;

	if (a->meta.hold_count == 0)
		return;
	while (hold_records_next(a->kv, &hold))
		if (is_over(a, &hold))
			break;
	if (hold.number == 0 || !is_over(a, &hold))
		return;
	for (uint32_t i = 0; i < REAP_BUSY; i++) {
		if (hold_records_run(a->kv, hold.number, 0, &run)) {
			delete_row(a, hold.number, run);
		} else if (!delete_changer(a, hold.number)) {
			kv_del(a->kv, key_number(&key, KEY_HOLD, hold.number));
			a->meta.hold_count--;
			return;
		}
	}
}
