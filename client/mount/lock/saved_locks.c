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

static void add(struct saved_locks *saved, uint64_t generation,
		const struct lock *lock, const struct saved_owner *owner)
{
	struct mountstate_lock *record =
		owner != NULL ? mountstate_take(MOUNTSTATE_LOCK) : NULL;

	if (record == NULL)
		return;
	mountstate->lockers[record - mountstate->locks] =
		(struct mountstate_locker){(uint32_t)generation, owner->uid,
					   owner->since_sec};
	record->next = saved->locks;
	record->generation = generation;
	record->handle = owner->handle;
	record->owner = lock->owner;
	record->first = lock->first;
	record->last = lock->last;
	record->pid = lock->pid;
	record->kind = (uint8_t)lock->kind;
	record->is_exclusive = lock->exclusive;
	record->ino = saved->file->ino;
	saved->locks = record;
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

	saved->file->session = lockfile_session(file);
	saved->file->mode = saved->file->session == file->session
				    ? (uint8_t)file->mode
				    : LOCKFILE_CLUSTER;
	saved->file->is_unwritten = file->unwritten;
	saved->file->ino = file->ino;
	saved->locks = NULL;
	for (size_t i = 0; i < file->table.count; i++)
		add(saved, generation, &file->table.locks[i],
		    owner_of(ctx, &file->table.locks[i]));
	saved->file->generation = generation;
	give_all(old);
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

		CHECK(locktable_take(table, &lock) == RFS_ERR_OK);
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
