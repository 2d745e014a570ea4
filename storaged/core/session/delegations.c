/* The records of directory delegations: one for each, and one for each range of
 * inode numbers in it. */
#include "storaged/core/session/delegations.h"

#include "storaged/core/record/dirent.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/tree/namespace.h"
#include "storaged/core/session/sessions_store.h"

#define ENDED	   0u  /* in place of the session */
#define REAP_BUSY  16u /* rows that one entry removes */
#define RUNS_MAX   128u
#define HOLD_BYTES 33u

/* Bits of the record. */
#define RECALLED 1u
#define LEASED	 2u
#define FAILED	 4u

struct hold {
	uint64_t number; /* the log index that made it */
	uint64_t session;
	bool recalled;
	bool leased;
	bool failed;
	uint64_t wanted;     /* the inode that it was recalled for */
	int64_t heard_ts_ns; /* of the holder, since it was recalled */
	uint64_t done;	     /* commands carried out under it */
};

/* Inode numbers that follow one another. */
struct run {
	uint64_t first;
	uint64_t last;
};

/* --- records --- */

static enum rfs_err decode(struct kv *kv, uint64_t number, struct bytes value,
			   struct hold *hold)
{
	struct reader r;

	if (value.bytes != HOLD_BYTES)
		return kv_corrupt(kv);
	reader_init(&r, value.data, value.bytes);
	hold->number = number;
	hold->session = reader_u64le(&r);
	const uint8_t bits = reader_u8(&r);

	hold->recalled = bits & RECALLED;
	hold->leased = bits & LEASED;
	hold->failed = bits & FAILED;
	hold->wanted = reader_u64le(&r);
	hold->heard_ts_ns = (int64_t)reader_u64le(&r);
	hold->done = reader_u64le(&r);
	return RFS_ERR_OK;
}

static void save(struct apply *a, const struct hold *hold)
{
	uint8_t image[HOLD_BYTES];
	struct key key;
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, hold->session);
	writer_u8(&w, (uint8_t)((hold->recalled ? RECALLED : 0) |
				(hold->leased ? LEASED : 0) |
				(hold->failed ? FAILED : 0)));
	writer_u64le(&w, hold->wanted);
	writer_u64le(&w, (uint64_t)hold->heard_ts_ns);
	writer_u64le(&w, hold->done);
	kv_put(a->kv, key_number(&key, KEY_HOLD, hold->number),
	       (struct bytes){image, sizeof(image)});
}

/* The first hold from this number on. */
static bool next_hold(struct kv *kv, uint64_t number, struct hold *hold)
{
	struct bytes found, value;
	struct key key;

	return kv_seek(kv, key_number(&key, KEY_HOLD, number), &found,
		       &value) == RFS_ERR_OK &&
	       key_is_number(found, KEY_HOLD, &number) &&
	       decode(kv, number, value, hold) == RFS_ERR_OK;
}

static bool find_hold(struct kv *kv, uint64_t number, struct hold *hold)
{
	return next_hold(kv, number, hold) && hold->number == number;
}

/* The first row that ends at ino or later. */
static bool find_run(struct kv *kv, uint64_t hold, uint64_t ino,
		     struct run *run)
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

static bool overlaps(struct kv *kv, uint64_t hold, const struct run *wanted)
{
	struct run run;

	return find_run(kv, hold, wanted->first, &run) &&
	       run.first <= wanted->last;
}

bool delegations_have(struct kv *kv, uint64_t hold, uint64_t ino)
{
	return overlaps(kv, hold, &(struct run){ino, ino});
}

/* Rows never overlap; neighbours become one. */
static void add_run(struct apply *a, uint64_t hold, struct run run)
{
	uint8_t image[8];
	struct run next;
	struct key key;
	struct writer w;

	while (find_run(a->kv, hold, run.first > 0 ? run.first - 1 : 0,
			&next) &&
	       next.first <= run.last + 1) {
		kv_del(a->kv, key_pair(&key, KEY_HELD, hold, next.last));
		if (next.first < run.first)
			run.first = next.first;
		if (next.last > run.last)
			run.last = next.last;
	}
	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, run.first);
	kv_put(a->kv, key_pair(&key, KEY_HELD, hold, run.last),
	       (struct bytes){image, sizeof(image)});
}

/* --- recalling --- */

/* False: the holder has not answered for too long, and has lost it. */
static bool recall(struct apply *a, struct hold *hold, uint64_t wanted)
{
	if (hold->recalled) {
		if (a->ts_ns - hold->heard_ts_ns <= DELEGATIONS_SILENCE_NS)
			return true;
		delegations_end(a, hold->number);
		return false;
	}
	hold->recalled = true;
	hold->wanted = wanted;
	hold->heard_ts_ns = a->ts_ns;
	save(a, hold);
	a->effects->holds_recalled = true;
	return true;
}

void delegations_enter_epoch(struct apply *a)
{
	struct hold hold = {.number = 0};

	while (a->meta.hold_count && next_hold(a->kv, hold.number + 1, &hold)) {
		if (!hold.leased)
			continue;
		hold.heard_ts_ns = a->ts_ns;
		save(a, &hold);
		(void)sessions_extend(a, hold.session);
	}
}

/* The next hold after *hold that another session than this one has of these
 * numbers. */
static bool next_in_way(struct kv *kv, uint64_t session, const struct run *run,
			struct hold *hold)
{
	while (next_hold(kv, hold->number + 1, hold))
		if (hold->session != ENDED && hold->session != session &&
		    overlaps(kv, hold->number, run))
			return true;
	return false;
}

/* Recall what other sessions hold of these numbers. True: there is something.
 */
static bool claim(struct apply *a, const struct run *run)
{
	struct hold hold = {.number = 0};
	bool found = false;

	while (next_in_way(a->kv, a->command->session, run, &hold))
		found |= recall(a, &hold, run->first);
	return found;
}

static uint64_t named(struct kv *kv, uint64_t dir, struct bytes name)
{
	struct dirent_place place;

	return dir != 0 && name.bytes > 0 && name.bytes <= INODE_NAME_MAX &&
			       dirent_find(kv, dir, name, &place) == RFS_ERR_OK
		       ? place.ino
		       : 0;
}

#define CONCERNED 4u

static void concerned(struct kv *kv, const struct delegations_ask *ask,
		      uint64_t inos[CONCERNED])
{
	inos[0] = ask->ino;
	inos[1] = ask->target;
	inos[2] = named(kv, ask->ino, ask->name);
	inos[3] = named(kv, ask->target, ask->target_name);
}

struct delegations_ask delegations_ask_of(const struct command *command)
{
	struct delegations_ask ask = {
		.session = command->session,
		.ino = command->ino,
		.target = command->target,
		.target_name = command->target_name,
	};

	if (command->op != COMMAND_SETXATTR &&
	    command->op != COMMAND_REMOVEXATTR &&
	    command->op != COMMAND_SET_ACL)
		ask.name = command->name;
	return ask;
}

/* Locks and pins show nobody what is in a file. */
static bool is_indifferent(enum command_op op)
{
	switch (op) {
	case COMMAND_OPEN:
	case COMMAND_RELEASE:
	case COMMAND_LOCK:
	case COMMAND_LOCK_BORROW:
	case COMMAND_LOCK_RETURN:
	case COMMAND_LOCK_RESET:
	case COMMAND_ACCESSED: /* whoever read it was admitted */
	case COMMAND_HOLD:     /* has its own rule */
	case COMMAND_HOLD_LEASED:
	case COMMAND_HOLD_NUMBERS:
	case COMMAND_BATCH:
		return true;
	default:
		return false;
	}
}

enum rfs_err delegations_admit(struct apply *a)
{
	const struct delegations_ask ask = delegations_ask_of(a->command);
	uint64_t inos[CONCERNED];
	bool held = false;

	if (is_indifferent(a->command->op))
		return RFS_ERR_OK;
	concerned(a->kv, &ask, inos);
	for (size_t i = 0; i < CONCERNED; i++)
		held |= inos[i] != 0 &&
			claim(a, &(struct run){inos[i], inos[i]});
	return held ? RFS_ERR_HELD : RFS_ERR_OK;
}

enum rfs_err delegations_need_none(struct apply *a)
{
	return a->meta.hold_count && claim(a, &(struct run){0, UINT64_MAX - 1})
		       ? RFS_ERR_BUSY
		       : RFS_ERR_OK;
}

enum rfs_err delegations_recall(struct apply *a)
{
	const uint64_t ino = a->command->target;
	const struct run run = {ino, ino ? ino : UINT64_MAX - 1};

	a->result->value = a->meta.hold_count && claim(a, &run);
	return RFS_ERR_OK;
}

/* --- taking --- */

/* The files of a directory that the hold gets. */
struct takings {
	struct run runs[RUNS_MAX];
	size_t count;
	uint64_t cookie; /* of the last name looked at; 0: that was all */
};

/* False: no room. */
static bool take(struct takings *takings, uint64_t ino)
{
	struct run *last = &takings->runs[takings->count - 1];

	if (ino == last->last + 1) {
		last->last = ino;
		return true;
	}
	if (takings->count == RUNS_MAX)
		return false;
	takings->runs[takings->count++] = (struct run){ino, ino};
	return true;
}

/* Subdirectories are held for themselves. */
static enum rfs_err look_at_names(struct apply *a, struct takings *takings)
{
	uint64_t cookie = a->command->offset;
	struct dirent_place place;
	struct bytes found, value, name;
	struct key key;

	for (uint32_t i = 0; i < DELEGATIONS_NAMES_MAX; i++) {
		if (kv_seek(a->kv,
			    key_pair(&key, KEY_COOKIE, a->command->ino,
				     cookie + 1),
			    &found, &value) != RFS_ERR_OK ||
		    !key_is_pair(found, KEY_COOKIE, a->command->ino, &cookie)) {
			takings->cookie = 0;
			return a->kv->failed;
		}
		if (dirent_decode(a->kv, value, &place, &name) != RFS_ERR_OK)
			return a->kv->failed;
		if (place.type != INODE_TYPE_DIR && !take(takings, place.ino))
			return RFS_ERR_OK;
		takings->cookie = cookie;
	}
	return RFS_ERR_OK;
}

static enum rfs_err check_taker(struct apply *a, const struct inode *dir)
{
	uint64_t done;

	/* Attributes such as default ACLs may decide what a new file is like.
	 */
	if (a->meta.quota_count > 0 || dir->xattr_bytes > 0 ||
	    dir->size_bytes > DELEGATIONS_DIR_MAX || a->command->user.uid != 0)
		return RFS_ERR_NOTSUP;
	return a->command->target
		       ? delegations_check(a->kv, a->command->target,
					   a->command->session, &done)
		       : RFS_ERR_OK;
}

/* A hold is for who is alone there, so it recalls no other. */
static bool is_taken(struct apply *a, const struct takings *takings)
{
	for (size_t i = 0; i < takings->count; i++) {
		struct hold other = {.number = 0};

		if (next_in_way(a->kv, a->command->session, &takings->runs[i],
				&other))
			return true;
	}
	return false;
}

enum rfs_err delegations_take(struct apply *a)
{
	const uint64_t ino = a->command->ino;
	struct takings takings = {.runs = {{ino, ino}}, .count = 1};
	struct hold hold = {.number = a->command->target,
			    .session = a->command->session};
	struct inode dir;
	enum rfs_err err = namespace_load_dir(a->kv, ino, &dir);

	if (!err)
		err = check_taker(a, &dir);
	if (!err)
		err = look_at_names(a, &takings);
	if (err)
		return err;
	if (a->meta.hold_count && is_taken(a, &takings))
		return RFS_ERR_LOCKED;
	if (hold.number == 0) {
		hold.number = a->index;
		hold.leased = a->command->op == COMMAND_HOLD_LEASED;
		a->meta.hold_count++;
		save(a, &hold);
	}
	for (size_t i = 0; i < takings.count; i++)
		add_run(a, hold.number, takings.runs[i]);
	a->effects->changed_all = true;
	a->result->value = takings.cookie;
	apply_answer(a, &dir);
	return RFS_ERR_OK;
}

enum rfs_err delegations_take_numbers(struct apply *a)
{
	const struct command *command = a->command;
	const uint64_t first = a->meta.next_ino;
	uint64_t done;
	enum rfs_err err = delegations_check(a->kv, command->target,
					     command->session, &done);

	if (err)
		return err;
	a->meta.next_ino += command->length;
	add_run(a, command->target, (struct run){first, a->meta.next_ino - 1});
	a->result->value = first;
	return RFS_ERR_OK;
}

enum rfs_err delegations_check(struct kv *kv, uint64_t hold, uint64_t session,
			       uint64_t *done)
{
	struct hold found;

	if (!find_hold(kv, hold, &found) || found.session != session ||
	    found.failed)
		return RFS_ERR_HOLD_LOST;
	*done = found.done;
	return RFS_ERR_OK;
}

void delegations_did(struct apply *a, uint64_t hold, uint64_t done)
{
	struct hold found;

	if (!find_hold(a->kv, hold, &found)) {
		kv_corrupt(a->kv);
		return;
	}
	found.done = done;
	found.heard_ts_ns = a->ts_ns;
	save(a, &found);
}

/* --- ends --- */

void delegations_end(struct apply *a, uint64_t hold)
{
	const struct hold ended = {.number = hold, .session = ENDED};

	save(a, &ended);
}

void delegations_fail(struct apply *a, uint64_t hold)
{
	struct hold found;

	if (!find_hold(a->kv, hold, &found) || !found.leased) {
		delegations_end(a, hold);
		return;
	}
	found.failed = true;
	save(a, &found);
}

void delegations_give_back(struct apply *a, uint64_t hold, uint64_t session)
{
	struct hold found;

	if (find_hold(a->kv, hold, &found) && found.session == session)
		delegations_end(a, hold);
}

void delegations_end_session(struct apply *a, uint64_t session)
{
	struct hold hold = {.number = 0};

	while (a->meta.hold_count && next_hold(a->kv, hold.number + 1, &hold))
		if (hold.session == session)
			delegations_end(a, hold.number);
}

void delegations_reap(struct apply *a)
{
	struct hold hold = {.number = 0};
	struct run run;
	struct key key;

	if (a->meta.hold_count == 0)
		return;
	while (next_hold(a->kv, hold.number + 1, &hold))
		if (hold.session == ENDED)
			break;
	if (hold.number == 0 || hold.session != ENDED)
		return;
	for (uint32_t i = 0; i < REAP_BUSY; i++) {
		if (!find_run(a->kv, hold.number, 0, &run)) {
			kv_del(a->kv, key_number(&key, KEY_HOLD, hold.number));
			a->meta.hold_count--;
			return;
		}
		kv_del(a->kv, key_pair(&key, KEY_HELD, hold.number, run.last));
	}
}

/* --- asking --- */

bool delegations_any(struct kv *kv)
{
	struct hold hold;

	return next_hold(kv, 0, &hold);
}

bool delegations_older(struct kv *kv, uint64_t index)
{
	struct hold hold = {.number = 0};

	while (next_hold(kv, hold.number + 1, &hold) && hold.number <= index)
		if (hold.session != ENDED)
			return true;
	return false;
}

uint64_t delegations_find(struct kv *kv, const struct delegations_ask *ask,
			  bool *recalled)
{
	uint64_t inos[CONCERNED];

	concerned(kv, ask, inos);
	for (size_t i = 0; i < CONCERNED; i++) {
		const struct run run = {inos[i], inos[i]};
		struct hold hold = {.number = 0};

		if (inos[i] == 0 || !next_in_way(kv, ask->session, &run, &hold))
			continue;
		*recalled = hold.recalled;
		return inos[i];
	}
	return 0;
}

uint64_t delegations_recalled(struct kv *kv, uint64_t session, uint64_t *wanted)
{
	struct hold hold = {.number = 0};

	while (next_hold(kv, hold.number + 1, &hold)) {
		if (hold.session != session || !hold.recalled)
			continue;
		*wanted = hold.wanted;
		return hold.number;
	}
	return 0;
}
