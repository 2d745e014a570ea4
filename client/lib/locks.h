/* Requests about the locks of a file: storaged/core/session/locks.h has the
 * rules.
 *
 * Errors beside those of every call:
 *  - LOCKED, DEADLOCK, NO_LOCKS
 *  - BUSY: another client has borrowed the table and is asked for it
 *  - NO_SESSION: the session has ended, and its locks with it
 *  - NOTSUP, INVALID: the cluster has a node of an earlier version
 *  - UNKNOWN: the caller does not know what it has; see locks_restate()
 */
#ifndef RAFTFS_CLIENT_LIB_LOCKS_H
#define RAFTFS_CLIENT_LIB_LOCKS_H

#include "client/lib/raftfs.h"
#include "common/locktable.h"
#include "common/units.h"

/* A request that must not wait for a lock waits this long for a borrower. Then
 * the file counts as locked, because the borrower may have any lock. */
#define LOCKS_BORROWER_NS (3 * NS_PER_SEC)

/* A file, and the session in which the caller has or wants its locks. */
struct locks_of {
	struct raftfs *fs;
	uint64_t ino;
	uint64_t session;
};

/* Did the cluster not answer in time? Only after UNKNOWN may it have acted. */
bool locks_is_outage(enum rfs_err err);
bool locks_is_old_cluster(enum rfs_err err);

/* Take a lock. ticket: NULL, or to wait: 0 if it was granted at once, else what
 * locks_wait_is_over() is asked with. */
RFS_MUST_USE enum rfs_err locks_take(const struct locks_of *of,
				     const struct lock *lock, uint64_t *ticket);
RFS_MUST_USE enum rfs_err locks_release(const struct locks_of *of,
					const struct lock *lock);

/* Stop waiting. *waited: it still did; else it has the lock. */
RFS_MUST_USE enum rfs_err locks_cancel(const struct locks_of *of,
				       uint64_t ticket, bool *waited);

/* Is it granted? */
RFS_MUST_USE enum rfs_err locks_wait_is_over(const struct locks_of *of,
					     uint64_t ticket, bool *over);

/* Find a lock that is in the way, one of another session if there is one.
 * *found is false if none is. */
RFS_MUST_USE enum rfs_err locks_test(const struct locks_of *of,
				     const struct lock *wanted,
				     struct lock *in_way, bool *found);

/* Decide alone about this file's locks from now on. LOCKED: others have some.
 */
RFS_MUST_USE enum rfs_err locks_decide(const struct locks_of *of);

/* End that; the table has the granted locks. */
RFS_MUST_USE enum rfs_err locks_give_back(const struct locks_of *of,
					  const struct locktable *table);

/* From now on the session has exactly these locks, and waits for none. It must
 * have had each of them. Earlier commands without an answer can no longer take
 * effect. decides: NULL, or as locks_decide() if no other session has or wants
 * a lock; it says whether that is so. NOENT: the file is gone. */
RFS_MUST_USE enum rfs_err locks_restate(const struct locks_of *of,
					const struct locktable *table,
					bool *decides);

struct locks_event {
	uint64_t index; /* of the log; 0 at first, then left as it is */
	uint64_t ino;	/* 0: nothing happened */
	bool recalled;	/* the borrowed table of ino is wanted back; else a lock
			 * of it may have been granted */
};

/* Wait a second at most for the next event about locks of this program. */
RFS_MUST_USE enum rfs_err locks_next_event(struct raftfs *fs,
					   struct locks_event *event);

#endif
