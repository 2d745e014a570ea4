/* One array; granted locks of an owner never overlap, nor touch if alike. */
#include "common/locktable.h"

#include <stdlib.h>
#include <string.h>

void locktable_init(struct locktable *table)
{
	*table = (struct locktable){.locks = NULL};
}

void locktable_fini(struct locktable *table)
{
	free(table->locks);
	locktable_init(table);
}

static enum rfs_err reserve(struct locktable *table, size_t more)
{
	size_t needed = table->count + more;

	if (needed > LOCKTABLE_LOCKS_MAX)
		return RFS_ERR_NO_LOCKS;
	if (needed <= table->capacity)
		return RFS_ERR_OK;
	size_t capacity = needed < 4 ? 8 : 2 * needed;
	struct lock *locks = realloc(table->locks, capacity * sizeof(*locks));

	if (locks == NULL)
		return RFS_ERR_NOMEM;
	table->locks = locks;
	table->capacity = capacity;
	return RFS_ERR_OK;
}

/* Tickets stay in order. */
static void remove_at(struct locktable *table, size_t at)
{
	table->count--;
	memmove(&table->locks[at], &table->locks[at + 1],
		(table->count - at) * sizeof(*table->locks));
}

static bool same_owner(const struct lock *a, const struct lock *b)
{
	return a->session == b->session && a->owner == b->owner;
}

static bool overlap(const struct lock *a, const struct lock *b)
{
	return a->kind == b->kind && a->first <= b->last && b->first <= a->last;
}

static bool conflict(const struct lock *a, const struct lock *b)
{
	return overlap(a, b) && !same_owner(a, b) &&
	       (a->exclusive || b->exclusive);
}

const struct lock *locktable_conflict(const struct locktable *table,
				      const struct lock *wanted)
{
	for (size_t i = 0; i < table->count; i++)
		if (table->locks[i].ticket == 0 &&
		    conflict(&table->locks[i], wanted))
			return &table->locks[i];
	return NULL;
}

const struct lock *locktable_find_own(const struct locktable *table,
				      const struct lock *range,
				      bool exclusive_only)
{
	for (size_t i = 0; i < table->count; i++) {
		const struct lock *held = &table->locks[i];

		if (held->ticket == 0 && same_owner(held, range) &&
		    overlap(held, range) &&
		    (held->exclusive || !exclusive_only))
			return held;
	}
	return NULL;
}

/* Does the owner of `wanted` hold what this request waits for? */
static bool holds_up(const struct locktable *table, const struct lock *wanted,
		     const struct lock *waiting)
{
	for (size_t i = 0; i < table->count; i++)
		if (table->locks[i].ticket == 0 &&
		    same_owner(&table->locks[i], wanted) &&
		    conflict(&table->locks[i], waiting))
			return true;
	return false;
}

/* The first lock or earlier request that a waiting one has to wait for. */
static const struct lock *blocker(const struct locktable *table,
				  const struct lock *wanted)
{
	const struct lock *held = locktable_conflict(table, wanted);

	if (held != NULL || !table->old_rules)
		return held;
	for (size_t i = 0; i < table->count; i++) {
		const struct lock *earlier = &table->locks[i];

		if (earlier->ticket != 0 && earlier->ticket < wanted->ticket &&
		    conflict(earlier, wanted) &&
		    !holds_up(table, wanted, earlier))
			return earlier;
	}
	return NULL;
}

/* Cut [first, last] out of what the owner was granted. At most one lock is
 * divided in two; there must be room for one more. */
static void cut_out(struct locktable *table, const struct lock *cut)
{
	for (size_t i = 0; i < table->count; i++) {
		struct lock *lock = &table->locks[i];
		const bool before = lock->first < cut->first;
		const bool after = lock->last > cut->last;

		if (lock->ticket != 0 || !same_owner(lock, cut) ||
		    !overlap(lock, cut))
			continue;
		if (before && after) {
			struct lock rest = *lock;

			rest.first = cut->last + 1;
			lock->last = cut->first - 1;
			table->locks[table->count++] = rest;
		} else if (before) {
			lock->last = cut->first - 1;
		} else if (after) {
			lock->first = cut->last + 1;
		} else {
			remove_at(table, i--);
		}
	}
}

static bool touch(const struct lock *a, const struct lock *b)
{
	return (a->last != LOCKTABLE_END && a->last + 1 == b->first) ||
	       (b->last != LOCKTABLE_END && b->last + 1 == a->first);
}

/* The owner's locks beside it that are of the same mode become part of it. */
static void grant(struct locktable *table, struct lock lock)
{
	cut_out(table, &lock);
	lock.ticket = 0;
	for (size_t i = 0; i < table->count; i++) {
		const struct lock beside = table->locks[i];

		if (beside.ticket != 0 || !same_owner(&beside, &lock) ||
		    beside.kind != lock.kind ||
		    beside.exclusive != lock.exclusive ||
		    !touch(&beside, &lock))
			continue;
		if (beside.first < lock.first)
			lock.first = beside.first;
		else
			lock.last = beside.last;
		remove_at(table, i--);
	}
	table->locks[table->count++] = lock;
}

enum rfs_err locktable_take(struct locktable *table, const struct lock *wanted)
{
	if (locktable_conflict(table, wanted) != NULL)
		return RFS_ERR_LOCKED;
	enum rfs_err err = reserve(table, 2);

	if (err == RFS_ERR_OK)
		grant(table, *wanted);
	return err;
}

enum rfs_err locktable_append(struct locktable *table, const struct lock *lock)
{
	const enum rfs_err err = reserve(table, 1);

	if (err == RFS_ERR_OK)
		table->locks[table->count++] = *lock;
	return err;
}

enum rfs_err locktable_wait(struct locktable *table, const struct lock *wanted,
			    bool *waits)
{
	enum rfs_err err = reserve(table, 2);

	if (err != RFS_ERR_OK)
		return err;
	*waits = blocker(table, wanted) != NULL;
	if (*waits)
		table->locks[table->count++] = *wanted;
	else
		grant(table, *wanted);
	return RFS_ERR_OK;
}

enum rfs_err locktable_release(struct locktable *table,
			       const struct lock *released)
{
	const struct lock *held = locktable_find_own(table, released, false);
	const bool splits = held != NULL && held->first < released->first &&
			    held->last > released->last;
	enum rfs_err err = reserve(table, splits || table->old_rules ? 1 : 0);

	if (err == RFS_ERR_OK)
		cut_out(table, released);
	return err;
}

static size_t place_of(const struct locktable *table, uint64_t ticket)
{
	size_t at = 0;

	while (at < table->count && (table->locks[at].ticket == 0 ||
				     table->locks[at].ticket != ticket))
		at++;
	return at;
}

bool locktable_is_waiting(const struct locktable *table, uint64_t ticket)
{
	return place_of(table, ticket) < table->count;
}

bool locktable_cancel(struct locktable *table, uint64_t ticket)
{
	size_t at = place_of(table, ticket);

	if (at == table->count)
		return false;
	remove_at(table, at);
	return true;
}

void locktable_drop_session(struct locktable *table, uint64_t session)
{
	size_t kept = 0;

	for (size_t i = 0; i < table->count; i++)
		if (table->locks[i].session != session)
			table->locks[kept++] = table->locks[i];
	table->count = kept;
}

bool locktable_has_session(const struct locktable *table, uint64_t session)
{
	for (size_t i = 0; i < table->count; i++)
		if (table->locks[i].session == session)
			return true;
	return false;
}

/* Granting one may divide another lock of its owner in two: one place is its
 * own, the other may be missing. Then it waits on, and is granted later. */
static bool grant_one(struct locktable *table)
{
	for (size_t i = 0; i < table->count; i++) {
		const struct lock lock = table->locks[i];

		if (lock.ticket == 0 || blocker(table, &lock) != NULL ||
		    reserve(table, 1) != RFS_ERR_OK)
			continue;
		remove_at(table, i);
		grant(table, lock);
		return true;
	}
	return false;
}

size_t locktable_settle(struct locktable *table)
{
	size_t granted = 0;

	while (grant_one(table))
		granted++;
	return granted;
}

/* --- deadlocks --- */

struct circle {
	struct lock seen[LOCKTABLE_CIRCLE_MAX];
	size_t seen_count;
};

static void see(struct circle *circle, const struct lock *blocking)
{
	for (size_t i = 0; i < circle->seen_count; i++)
		if (same_owner(&circle->seen[i], blocking))
			return;
	if (circle->seen_count < LOCKTABLE_CIRCLE_MAX)
		circle->seen[circle->seen_count++] = *blocking;
}

/* Everybody that this request waits for. */
static void see_blockers(struct circle *circle, const struct locktable *table,
			 const struct lock *waiting)
{
	for (size_t i = 0; i < table->count; i++)
		if (table->locks[i].ticket == 0 &&
		    conflict(&table->locks[i], waiting))
			see(circle, &table->locks[i]);
}

bool locktable_is_deadlock(const struct locktable *table,
			   const struct lock *wanted, locktable_find_wait *find,
			   void *ctx)
{
	struct circle circle = {.seen_count = 0};

	see_blockers(&circle, table, wanted);
	for (size_t i = 0; i < circle.seen_count; i++) {
		const struct lock owner = circle.seen[i];
		const struct locktable *where;

		if (same_owner(&owner, wanted))
			return true;
		const struct lock *waiting =
			find(ctx, owner.session, owner.owner, &where);

		if (waiting != NULL)
			see_blockers(&circle, where, waiting);
	}
	return false;
}

/* --- images --- */

#define BIT_EXCLUSIVE 1u

void locktable_write(struct writer *w, const struct locktable *table)
{
	for (size_t i = 0; i < table->count; i++) {
		const struct lock *lock = &table->locks[i];

		writer_u64le(w, lock->session);
		writer_u64le(w, lock->owner);
		writer_u64le(w, lock->first);
		writer_u64le(w, lock->last);
		writer_u64le(w, lock->ticket);
		writer_u32le(w, lock->pid);
		writer_u8(w, (uint8_t)lock->kind);
		writer_u8(w, lock->exclusive ? BIT_EXCLUSIVE : 0);
	}
}

static struct lock read_one(struct reader *r)
{
	struct lock lock = {.session = reader_u64le(r)};

	lock.owner = reader_u64le(r);
	lock.first = reader_u64le(r);
	lock.last = reader_u64le(r);
	lock.ticket = reader_u64le(r);
	lock.pid = reader_u32le(r);
	lock.kind = (enum lock_kind)reader_u8(r);
	lock.exclusive = reader_u8(r) & BIT_EXCLUSIVE;
	return lock;
}

enum rfs_err locktable_read(struct reader *r, struct locktable *table)
{
	size_t count = reader_left(r) / LOCKTABLE_LOCK_BYTES;

	locktable_init(table);
	if (r->bad || reader_left(r) % LOCKTABLE_LOCK_BYTES != 0)
		return RFS_ERR_CORRUPT;
	enum rfs_err err = reserve(table, count);

	while (err == RFS_ERR_OK && count-- > 0) {
		const struct lock lock = read_one(r);

		if (lock.first > lock.last || lock.kind > LOCK_FILE)
			err = RFS_ERR_CORRUPT;
		else
			table->locks[table->count++] = lock;
	}
	return err;
}
