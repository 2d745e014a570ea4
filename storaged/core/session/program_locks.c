/* Stores program locks: a record for each file and session, an index by
 * session, and a mark for each lock that another session wants. */
#include "storaged/core/session/program_locks.h"

#include <sys/stat.h>

#include "storaged/core/auth/permissions.h"
#include "storaged/core/record/keys.h"

#define RECORD_BYTES 9u
/* The use of a broken lock. Its records stay until its holder hears of that. */
#define BROKEN 0u
/* The most wanted locks of one session that is_silent() examines. */
#define WANTED_MAX 8u

struct program_lock {
	uint64_t ino;
	uint64_t session;
	uint32_t use;
	/* The log index at which it was last taken, confirmed or broken. */
	uint64_t index;
};

/* --- records --- */

static bool exists(struct kv *kv, struct bytes key)
{
	struct bytes value;

	return kv_get(kv, key, &value) == RFS_ERR_OK;
}

/* Loads the file's next lock after that of lock->session. */
static bool load_next(struct kv *kv, struct program_lock *lock)
{
	struct bytes found, value;
	struct reader r;
	struct key key;

	if (kv_seek(kv,
		    key_pair(&key, KEY_PROGRAM, lock->ino, lock->session + 1),
		    &found, &value) != RFS_ERR_OK ||
	    !key_is_pair(found, KEY_PROGRAM, lock->ino, &lock->session))
		return false;
	reader_init(&r, value.data, value.bytes);
	lock->use = reader_u8(&r);
	lock->index = reader_u64le(&r);
	if (r.bad)
		kv_corrupt(kv);
	return !kv->failed;
}

static void save(struct apply *a, const struct program_lock *lock)
{
	uint8_t image[RECORD_BYTES];
	struct writer w;
	struct key key;

	writer_init(&w, image, sizeof(image));
	writer_u8(&w, (uint8_t)lock->use);
	writer_u64le(&w, lock->index);
	kv_put(a->kv, key_pair(&key, KEY_PROGRAM, lock->ino, lock->session),
	       (struct bytes){image, sizeof(image)});
	kv_put(a->kv, key_pair(&key, KEY_PROGRAM_OF, lock->session, lock->ino),
	       (struct bytes){0});
}

static void erase(struct apply *a, uint64_t ino, uint64_t session)
{
	struct key key;

	if (!exists(a->kv, key_pair(&key, KEY_PROGRAM, ino, session)))
		return;
	kv_del(a->kv, key_pair(&key, KEY_PROGRAM, ino, session));
	kv_del(a->kv, key_pair(&key, KEY_PROGRAM_OF, session, ino));
	if (exists(a->kv, key_pair(&key, KEY_PROGRAM_WANTED, session, ino)))
		kv_del(a->kv, key_pair(&key, KEY_PROGRAM_WANTED, session, ino));
}

static bool load(struct kv *kv, uint64_t ino, uint64_t session,
		 struct program_lock *lock)
{
	*lock = (struct program_lock){.ino = ino, .session = session - 1};
	return load_next(kv, lock) && lock->session == session;
}

/* Returns the session's next file after `ino` in this index, or 0. */
static uint64_t next_file(struct kv *kv, enum key_kind kind, uint64_t session,
			  uint64_t ino)
{
	struct bytes found, value;
	struct key key;

	if (kv_seek(kv, key_pair(&key, kind, session, ino + 1), &found,
		    &value) != RFS_ERR_OK ||
	    !key_is_pair(found, kind, session, &ino))
		return 0;
	return ino;
}

/* --- conflicts --- */

/* Loads the next lock after *other that conflicts with `wanted`. */
static bool next_rival(struct kv *kv, const struct program_lock *wanted,
		       struct program_lock *other)
{
	while (load_next(kv, other))
		if (other->session != wanted->session && other->use != BROKEN &&
		    other->use != wanted->use)
			return true;
	return false;
}

static bool has_confirmed_rival(struct kv *kv,
				const struct program_lock *wanted,
				uint64_t asked_index)
{
	struct program_lock other = {.ino = wanted->ino};

	while (asked_index != 0 && next_rival(kv, wanted, &other))
		if (other.index > asked_index)
			return true;
	return false;
}

/* Returns true if another lock of this holder was broken since it took this
 * one, and it has not answered yet. A copy over many programs then waits for a
 * dead host only once. */
static bool is_silent(struct kv *kv, const struct program_lock *lock)
{
	struct program_lock other;
	uint64_t ino = 0;

	for (uint32_t i = 0; i < WANTED_MAX; i++) {
		ino = next_file(kv, KEY_PROGRAM_WANTED, lock->session, ino);
		if (ino == 0)
			break;
		if (load(kv, ino, lock->session, &other) &&
		    other.use == BROKEN && other.index > lock->index)
			return true;
	}
	return false;
}

/* Asks the holders of conflicting locks to release or confirm them, and breaks
 * the locks of silent holders. Returns true if a conflict remains. */
static bool ask_rivals(struct apply *a, const struct program_lock *wanted)
{
	struct program_lock other = {.ino = wanted->ino};
	bool has_rival = false;
	struct key key;

	while (next_rival(a->kv, wanted, &other)) {
		const bool breaks =
			(a->command->flags & COMMAND_PROGRAM_BREAKS) ||
			is_silent(a->kv, &other);

		kv_put(a->kv,
		       key_pair(&key, KEY_PROGRAM_WANTED, other.session,
				other.ino),
		       (struct bytes){0});
		a->effects->locks_ino = other.ino;
		has_rival |= !breaks;
		if (breaks)
			save(a, &(struct program_lock){other.ino, other.session,
						       BROKEN, a->index});
	}
	return has_rival;
}

/* --- commands --- */

/* A confirmation needs no permission, because the file is open already. */
static enum rfs_err check_use(struct apply *a,
			      const struct program_lock *wanted)
{
	const struct command_user *user = &a->command->user;
	struct program_lock own;
	struct inode inode;
	const enum rfs_err err = inode_load(a->kv, wanted->ino, &inode);

	if (err != RFS_ERR_OK)
		return err;
	if (!S_ISREG(inode.mode) || (wanted->use != COMMAND_PROGRAM_RUNS &&
				     wanted->use != COMMAND_PROGRAM_WRITES))
		return RFS_ERR_INVALID;
	if (load(a->kv, wanted->ino, wanted->session, &own) &&
	    own.use == wanted->use)
		return RFS_ERR_OK;
	if (wanted->use == COMMAND_PROGRAM_WRITES)
		return permissions_write(a->kv, user, &inode);
	return permissions_allow(a->kv, user, &inode, PERMISSIONS_SEARCH) ==
			       RFS_ERR_OK
		       ? RFS_ERR_OK
		       : permissions_open(a->kv, user, &inode);
}

enum rfs_err program_locks_take(struct apply *a)
{
	const struct program_lock wanted = {
		.ino = a->command->ino,
		.session = a->command->session,
		.use = a->command->flags & ~COMMAND_PROGRAM_BREAKS,
		.index = a->index,
	};
	const enum rfs_err err = check_use(a, &wanted);

	if (err != RFS_ERR_OK)
		return err;
	if (has_confirmed_rival(a->kv, &wanted, a->command->target))
		return RFS_ERR_LOCKED;
	erase(a, wanted.ino, wanted.session);
	if (ask_rivals(a, &wanted))
		a->result->value = a->index;
	else
		save(a, &wanted);
	return RFS_ERR_OK;
}

enum rfs_err program_locks_release(struct apply *a)
{
	const struct bytes list = a->command->data;
	struct reader r;

	if (list.bytes % sizeof(uint64_t) != 0 ||
	    list.bytes > COMMAND_PROGRAMS_MAX * sizeof(uint64_t))
		return RFS_ERR_INVALID;
	reader_init(&r, list.data, list.bytes);
	while (reader_left(&r) > 0)
		erase(a, reader_u64le(&r), a->command->session);
	return RFS_ERR_OK;
}

/* --- reads and ends --- */

uint64_t program_locks_rival(struct kv *kv, uint64_t ino, uint64_t session,
			     uint32_t use)
{
	const struct program_lock wanted = {.session = session, .use = use};
	struct program_lock other = {.ino = ino};

	return next_rival(kv, &wanted, &other) ? other.session : 0;
}

uint64_t program_locks_wanted(struct kv *kv, uint64_t session)
{
	return next_file(kv, KEY_PROGRAM_WANTED, session, 0);
}

bool program_locks_any(struct kv *kv, uint64_t session)
{
	return next_file(kv, KEY_PROGRAM_OF, session, 0) != 0;
}

bool program_locks_reap(struct apply *a, uint64_t session)
{
	const uint64_t ino = next_file(a->kv, KEY_PROGRAM_OF, session, 0);

	if (ino != 0)
		erase(a, ino, session);
	return ino != 0;
}

void program_locks_erase(struct apply *a, uint64_t ino)
{
	struct program_lock lock = {.ino = ino};

	while (load_next(a->kv, &lock))
		erase(a, ino, lock.session);
}
