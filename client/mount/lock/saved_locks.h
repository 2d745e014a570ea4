/* The copy of one file's locks in the shared state (rule P4, MOUNT.md).
 *
 * A change writes all locks anew under a new generation, and then names that
 * generation in the file's record. So a crash leaves the old table or the new.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LOCK_SAVED_LOCKS_H
#define RAFTFS_CLIENT_MOUNT_LOCK_SAVED_LOCKS_H

#include "client/mount/base/mountstate.h"
#include "client/mount/core/lockfile.h"

/* All zero: nothing is saved. */
struct saved_locks {
	struct mountstate_lockfile *file;
	struct mountstate_lock *locks;
};

struct saved_owner {
	uint64_t handle; /* the open file with which its locks end */
	uint32_t uid;	 /* these two: as in struct claim */
	uint32_t since_sec;
};

/* NULL: the lock is being released. */
typedef const struct saved_owner *saved_locks_owner(void *ctx,
						    const struct lock *lock);

void saved_locks_write(struct saved_locks *saved, const struct lockfile *file,
		       saved_locks_owner *owner_of, void *ctx);
void saved_locks_drop(struct saved_locks *saved);

/* The locks that were written last. The caller frees the table. */
void saved_locks_read(const struct saved_locks *saved, struct locktable *table);

/* This session has got them back. */
void saved_locks_move(struct saved_locks *saved, uint64_t session);

/* In the next process, with saved->file set. True: the record counts, belongs
 * to `saved` now, and *lock is its lock. Otherwise the record is given back. */
bool saved_locks_adopt(struct saved_locks *saved,
		       struct mountstate_lock *record, struct lock *lock);

/* Of an adopted record. */
struct saved_owner saved_locks_owner_of(const struct mountstate_lock *record);

#endif
