/* Keeps a copy of one file's locks in shared memory that survives a crash of
 * the mount (rule P4, MOUNT.md).
 *
 * A crash leaves either the old set of locks or the new one. A change that adds
 * or removes one lock does so by one store. Any other change writes all locks
 * anew, marked with a new generation number. Then it stores that number in the
 * file's record.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LOCK_SAVED_LOCKS_H
#define RAFTFS_CLIENT_MOUNT_LOCK_SAVED_LOCKS_H

#include "client/mount/base/mountstate.h"
#include "client/mount/core/lockfile.h"

/* Points to a file's saved records. All zero if nothing is saved. */
struct saved_locks {
	struct mountstate_lockfile *file;
	struct mountstate_lock *locks;
};

struct saved_owner {
	/* The handle of the open file. Closing that file releases the owner's
	 * locks. */
	uint64_t handle;
	/* `uid` is the user who took the lock. since_sec says when, on this
	 * host's clock; 0 if unknown. */
	uint32_t uid;
	uint32_t since_sec;
};

/* Returns the owner of a lock; NULL if the lock is being released. */
typedef const struct saved_owner *saved_locks_owner(void *ctx,
						    const struct lock *lock);

void saved_locks_write(struct saved_locks *saved, const struct lockfile *file,
		       saved_locks_owner *owner_of, void *ctx);

/* Like saved_locks_write(), if only the locks of changed->owner and
 * changed->kind differ from the saved ones. `owner` is as the result of a
 * saved_locks_owner. Returns false, and saves nothing, if that owner has not
 * simply gained or lost one lock at most. */
RFS_MUST_USE bool saved_locks_write_one(struct saved_locks *saved,
					const struct lockfile *file,
					const struct lock *changed,
					const struct saved_owner *owner);

void saved_locks_drop(struct saved_locks *saved);

/* Fills *table with the locks that were saved last. The caller frees the
 * table. */
void saved_locks_read(const struct saved_locks *saved, struct locktable *table);

/* Records that the new `session` has got the locks back. */
void saved_locks_move(struct saved_locks *saved, uint64_t session);

/* After a restart of the mount, adds a lock record of the previous process to
 * `saved`; saved->file must be set. If the record is valid, sets *lock to its
 * lock and returns true. Otherwise frees the record and returns false. */
bool saved_locks_adopt(struct saved_locks *saved,
		       struct mountstate_lock *record, struct lock *lock);

/* Returns the owner in a record that saved_locks_adopt() has taken. */
struct saved_owner saved_locks_owner_of(const struct mountstate_lock *record);

#endif
