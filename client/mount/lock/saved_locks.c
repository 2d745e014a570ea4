/* Writes the locks of a file into the shared state, and reads them. */
#include "client/mount/lock/saved_locks.h"

#include "client/mount/base/opens.h"
#include "common/check.h"

static void give_all(struct mountstate_lock *record)
{
	while (record != NULL) {
		struct mountstate_lock *next = record->next;

		mountstate_give(MOUNTSTATE_LOCK, record);
		record = next;
	}
}

static void set_owner(struct mountstate_lock *record,
		      const struct saved_owner *owner)
{
	mountstate->lockers[record - mountstate->locks] =
		(struct mountstate_locker){(uint32_t)record->generation,
					   owner->uid, owner->since_sec};
	record->handle = owner->handle;
}

/* The record is valid from the store of its inode on. */
static void add(struct saved_locks *saved, uint64_t generation,
		const struct lock *lock, const struct saved_owner *owner)
{
	struct mountstate_lock *record =
		owner != NULL ? mountstate_take(MOUNTSTATE_LOCK) : NULL;

	if (record == NULL)
		return;
	record->next = saved->locks;
	record->generation = generation;
	set_owner(record, owner);
	record->owner = lock->owner;
	record->first = lock->first;
	record->last = lock->last;
	record->pid = lock->pid;
	record->kind = (uint8_t)lock->kind;
	record->is_exclusive = lock->exclusive;
	record->ino = saved->file->ino;
	saved->locks = record;
}

static void write_head(struct saved_locks *saved, const struct lockfile *file)
{
	saved->file->session = lockfile_session(file);
	saved->file->mode = (uint8_t)lockfile_saved_mode(file);
	saved->file->is_unwritten = file->unwritten;
	saved->file->ino = file->ino;
}

void saved_locks_write(struct saved_locks *saved, const struct lockfile *file,
		       saved_locks_owner *owner_of, void *ctx)
{
	struct mountstate_lock *old = saved->locks;

	if (saved->file == NULL)
		saved->file = mountstate_take(MOUNTSTATE_LOCKFILE);
	if (saved->file == NULL)
		return;
	const uint64_t generation = ++mountstate->head.serial;

	write_head(saved, file);
	saved->locks = NULL;
	for (size_t i = 0; i < file->table.count; i++)
		add(saved, generation, &file->table.locks[i],
		    owner_of(ctx, &file->table.locks[i]));
	saved->file->generation = generation;
	give_all(old);
}

/* The most locks of one owner that saved_locks_write_one() compares. */
#define OWN_MAX 8u

/* How one owner's locks differ from its records. */
struct difference {
	const struct lock *added[OWN_MAX];
	size_t added_count;
	struct mountstate_lock *kept[OWN_MAX];
	size_t kept_count;
	struct mountstate_lock **removed; /* the link to that record, or NULL */
};

/* Takes the record's lock out of diff->added. Returns false if it is not there.
 */
static bool keep(struct difference *diff, struct mountstate_lock *record)
{
	for (size_t i = 0; i < diff->added_count; i++) {
		const struct lock *lock = diff->added[i];

		if (lock->first != record->first ||
		    lock->last != record->last ||
		    lock->exclusive != record->is_exclusive ||
		    lock->pid != record->pid)
			continue;
		diff->added[i] = diff->added[--diff->added_count];
		diff->kept[diff->kept_count++] = record;
		return true;
	}
	return false;
}

/* Returns true if one lock at most was added or removed. */
static bool compare(struct saved_locks *saved, const struct locktable *table,
		    const struct lock *changed, struct difference *diff)
{
	for (size_t i = 0; i < table->count; i++) {
		const struct lock *lock = &table->locks[i];

		if (lock->owner != changed->owner ||
		    lock->kind != changed->kind)
			continue;
		if (diff->added_count == OWN_MAX)
			return false;
		diff->added[diff->added_count++] = lock;
	}
	for (struct mountstate_lock **link = &saved->locks; *link != NULL;
	     link = &(*link)->next) {
		if ((*link)->owner != changed->owner ||
		    (*link)->kind != changed->kind || keep(diff, *link))
			continue;
		if (diff->removed != NULL)
			return false;
		diff->removed = link;
	}
	return diff->added_count + (diff->removed != NULL) <= 1;
}

bool saved_locks_write_one(struct saved_locks *saved,
			   const struct lockfile *file,
			   const struct lock *changed,
			   const struct saved_owner *owner)
{
	const struct locktable none = {.count = 0};
	struct difference diff = {.removed = NULL};

	if (saved->file == NULL ||
	    !compare(saved, owner != NULL ? &file->table : &none, changed,
		     &diff))
		return false;
	write_head(saved, file);
	CHECK(owner != NULL || diff.kept_count == 0);
	for (size_t i = 0; i < diff.kept_count; i++)
		set_owner(diff.kept[i], owner);
	if (diff.removed != NULL) {
		struct mountstate_lock *record = *diff.removed;

		*diff.removed = record->next;
		mountstate_give(MOUNTSTATE_LOCK, record);
	} else if (diff.added_count > 0) {
		add(saved, saved->file->generation, diff.added[0], owner);
	}
	return true;
}

void saved_locks_drop(struct saved_locks *saved)
{
	mountstate_give(MOUNTSTATE_LOCKFILE, saved->file);
	give_all(saved->locks);
	*saved = (struct saved_locks){.file = NULL};
}

static struct lock lock_of(const struct mountstate_lock *record)
{
	return (struct lock){
		.owner = record->owner,
		.first = record->first,
		.last = record->last,
		.pid = record->pid,
		.kind = (enum lock_kind)record->kind,
		.exclusive = record->is_exclusive,
	};
}

void saved_locks_read(const struct saved_locks *saved, struct locktable *table)
{
	locktable_init(table);
	for (const struct mountstate_lock *record = saved->locks;
	     record != NULL; record = record->next) {
		const struct lock lock = lock_of(record);

		CHECK(locktable_append(table, &lock) == RFS_ERR_OK);
	}
}

void saved_locks_move(struct saved_locks *saved, uint64_t session)
{
	saved->file->mode = LOCKFILE_CLUSTER;
	saved->file->session = session;
}

struct search {
	const struct mountstate_lock *lock;
	bool is_found;
};

static void match_description(void *ctx, struct mountstate_open *open)
{
	struct search *search = ctx;
	const struct mountstate_lock *lock = search->lock;

	search->is_found |=
		open->ino == lock->ino &&
		(open->is_dir ? (uint64_t)open->dir_opener == lock->owner
			      : lock->handle == 0);
}

/* A lock ends with its description. The locks of dir_flocks.h and regions.h
 * belong to several descriptions, and end with the last. */
static bool is_open(const struct mountstate_lock *lock)
{
	struct search search = {lock, opens_find(lock->handle) != NULL};

	if (!search.is_found)
		opens_visit(match_description, &search);
	return search.is_found;
}

bool saved_locks_adopt(struct saved_locks *saved,
		       struct mountstate_lock *record, struct lock *lock)
{
	if (record->generation != saved->file->generation || !is_open(record)) {
		mountstate_give(MOUNTSTATE_LOCK, record);
		return false;
	}
	record->next = saved->locks;
	saved->locks = record;
	*lock = lock_of(record);
	return true;
}

struct saved_owner saved_locks_owner_of(const struct mountstate_lock *record)
{
	const struct mountstate_locker *more =
		&mountstate->lockers[record - mountstate->locks];

	return (struct saved_owner){record->handle, more->uid, more->since_sec};
}
