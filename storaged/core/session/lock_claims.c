/* Stores claims. A claim lets a mount get its locks on a file back after its
 * session has expired. There is one record for each file and expired session.
 */
#include "storaged/core/session/lock_claims.h"

#include "common/check.h"
#include "storaged/core/record/keys.h"

#define HEAD_BYTES 12u

struct claim {
	uint64_t ino;
	uint64_t session;
	/* The mount's new session that got the locks back; 0 if none has yet.
	 */
	uint64_t heir;
	uint32_t change_count;
	/* The locks that were granted on the file since `session` expired.
	 * Their owners are not stored, so they may overlap. */
	struct locktable taken;
};

static void save(struct apply *a, const struct claim *claim)
{
	uint8_t image[HEAD_BYTES +
		      LOCK_CLAIMS_LOCKS_MAX * LOCKTABLE_LOCK_BYTES];
	struct writer w;
	struct key key;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, claim->heir);
	writer_u32le(&w, claim->change_count);
	locktable_write(&w, &claim->taken);
	CHECK(!w.bad);
	kv_put(a->kv, key_pair(&key, KEY_CLAIM, claim->ino, claim->session),
	       (struct bytes){image, writer_bytes(&w)});
}

static void erase(struct apply *a, const struct claim *claim)
{
	struct key key;

	kv_del(a->kv, key_pair(&key, KEY_CLAIM, claim->ino, claim->session));
}

/* Loads the file's next claim after claim->session. claim->taken has room for
 * LOCK_CLAIMS_LOCKS_MAX. */
static bool load_next(struct kv *kv, struct claim *claim)
{
	struct bytes found, value;
	struct locktable stored;
	struct reader r;
	struct key key;

	if (kv_seek(kv,
		    key_pair(&key, KEY_CLAIM, claim->ino, claim->session + 1),
		    &found, &value) != RFS_ERR_OK ||
	    !key_is_pair(found, KEY_CLAIM, claim->ino, &claim->session))
		return false;
	reader_init(&r, value.data, value.bytes);
	claim->heir = reader_u64le(&r);
	claim->change_count = reader_u32le(&r);
	const enum rfs_err err = locktable_read(&r, &stored);

	if (err == RFS_ERR_NOMEM)
		kv->failed = err;
	else if (err != RFS_ERR_OK || stored.count > LOCK_CLAIMS_LOCKS_MAX)
		kv_corrupt(kv);
	claim->taken.count = kv->failed ? 0 : stored.count;
	for (size_t i = 0; i < claim->taken.count; i++)
		claim->taken.locks[i] = stored.locks[i];
	locktable_fini(&stored);
	return !kv->failed;
}

void lock_claims_add(struct apply *a, uint64_t ino, uint64_t session)
{
	save(a, &(struct claim){.ino = ino, .session = session});
}

static bool covers(const struct lock *wide, const struct lock *lock)
{
	return wide->kind == lock->kind && wide->first <= lock->first &&
	       lock->last <= wide->last &&
	       (wide->exclusive || !lock->exclusive);
}

/* Adds the lock to *taken, unless a listed lock covers it. Returns false if the
 * list is full. */
static bool add_taken(struct locktable *taken, const struct lock *lock)
{
	for (size_t i = 0; i < taken->count; i++)
		if (covers(&taken->locks[i], lock))
			return true;
	if (taken->count == LOCK_CLAIMS_LOCKS_MAX)
		return false;
	taken->locks[taken->count++] =
		(struct lock){.first = lock->first,
			      .last = lock->last,
			      .kind = lock->kind,
			      .exclusive = lock->exclusive};
	return true;
}

/* A claim is an expired session's right to get its locks on a file back. This
 * function records in the claim the locks that `table` grants. Returns false if
 * the claim must end.
 *
 * claim->heir is the new session that has got the locks back. The mount may
 * still abandon that session, and then needs the claim again. So the claim
 * lasts until the heir sends a command with a sequence number.
 */
static bool goes_on(const struct apply *a, struct claim *claim,
		    const struct locktable *table)
{
	if (claim->heir == a->command->session &&
	    command_has_seq(a->command->op))
		return false;
	for (size_t i = 0; i < table->count; i++)
		if (table->locks[i].ticket == 0 &&
		    table->locks[i].session != claim->heir &&
		    !add_taken(&claim->taken, &table->locks[i]))
			return false;
	return ++claim->change_count <= LOCK_CLAIMS_CHANGES_MAX;
}

void lock_claims_note(struct apply *a, uint64_t ino,
		      const struct locktable *table)
{
	struct lock room[LOCK_CLAIMS_LOCKS_MAX];
	struct claim claim = {.ino = ino, .taken.locks = room};

	while (load_next(a->kv, &claim))
		if (goes_on(a, &claim, table))
			save(a, &claim);
		else
			erase(a, &claim);
}

bool lock_claims_exist(struct kv *kv, uint64_t ino)
{
	struct lock room[LOCK_CLAIMS_LOCKS_MAX];

	return load_next(kv, &(struct claim){.ino = ino, .taken.locks = room});
}

enum rfs_err lock_claims_redeem(struct apply *a, const struct locktable *wanted)
{
	const struct command *command = a->command;
	struct lock room[LOCK_CLAIMS_LOCKS_MAX];
	struct claim claim = {.ino = command->ino,
			      .session = command->target - 1,
			      .taken.locks = room};

	if (!load_next(a->kv, &claim) || claim.session != command->target ||
	    claim.heir > command->session)
		return RFS_ERR_LOCKED;
	if (claim.heir == command->session)
		return RFS_ERR_EXIST;
	if ((command->flags & COMMAND_LOCK_UNTOUCHED) && claim.taken.count > 0)
		return RFS_ERR_LOCKED;
	for (size_t i = 0; i < wanted->count; i++)
		if (locktable_conflict(&claim.taken, &wanted->locks[i]) != NULL)
			return RFS_ERR_LOCKED;
	claim.heir = command->session;
	save(a, &claim);
	return RFS_ERR_OK;
}

void lock_claims_erase(struct apply *a, uint64_t ino)
{
	struct lock room[LOCK_CLAIMS_LOCKS_MAX];
	struct claim claim = {.ino = ino, .taken.locks = room};

	while (load_next(a->kv, &claim))
		erase(a, &claim);
}
