/* The copy of one file's locks in the shared state (rule P4, RESTART.md).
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

/* The open file with which this lock ends. 0: it is being released. */
typedef uint64_t saved_locks_handle(void *ctx, const struct lock *lock);

void saved_locks_write(struct saved_locks *saved, const struct lockfile *file,
		       saved_locks_handle *handle_of, void *ctx);
void saved_locks_drop(struct saved_locks *saved);

/* In the next process, with saved->file set. True: the record counts, belongs
 * to `saved` now, and *lock is its lock. Otherwise the record is given back. */
bool saved_locks_adopt(struct saved_locks *saved,
		       struct mountstate_lock *record, struct lock *lock);

#endif
