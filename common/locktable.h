/* A table of the advisory locks of one file: flock(2) locks, fcntl(2) ranges,
 * and waiting requests.
 *
 * A lock's owner is a process or an open file description. Two locks conflict
 * if they are of one kind, overlap, have different owners, and are not both
 * shared. A new lock replaces what its owner has in that range, as fcntl(2)
 * says. A flock(2) lock covers the whole file.
 *
 * As on Linux, a request waits only for granted locks, and not for other
 * requests. So a program may take a shared lock that its parent has, while a
 * writer waits for both. Waiting requests have rising numbers (tickets). Of
 * those that can be granted, the one with the lowest ticket comes first.
 *
 * The cluster's state machine uses this table. So does a mount to which the
 * cluster has delegated the file's locks. Memory grows as needed up to
 * LOCKTABLE_LOCKS_MAX. Not thread-safe.
 */
#ifndef RAFTFS_COMMON_LOCKTABLE_H
#define RAFTFS_COMMON_LOCKTABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/err.h"

#define LOCKTABLE_LOCKS_MAX 2048u
/* As lock.last: the lock extends to the end of the file, however large it
 * grows. */
#define LOCKTABLE_END UINT64_MAX

enum lock_kind {
	LOCK_RANGE = 0, /* fcntl(2) */
	LOCK_FILE = 1,	/* flock(2); first 0, last LOCKTABLE_END */
};

struct lock {
	uint64_t session; /* the client's session; 0 in a table of one client */
	/* The process or open file description that has the lock; unique within
	 * the session. */
	uint64_t owner;
	uint64_t first; /* first byte */
	uint64_t last;	/* last byte, included */
	/* Identifies a waiting request; 0 for a granted lock. */
	uint64_t ticket;
	uint32_t pid; /* for F_GETLK */
	enum lock_kind kind;
	bool exclusive;
};

struct locktable {
	/* Granted locks and waiting requests. The only order is that the
	 * requests appear with ascending tickets. */
	struct lock *locks;
	size_t count;
	size_t capacity;
	/* If true, the table uses the rules of log formats before 14, so that
	 * replaying such entries gives the same results. Under these rules, a
	 * request also waits for earlier waiting requests, except for those
	 * that wait for a lock of its own owner. Each release also needs a free
	 * slot in the table. */
	bool old_rules;
};

void locktable_init(struct locktable *table);
void locktable_fini(struct locktable *table);

/* Returns a granted lock that conflicts with `wanted`, or NULL. */
const struct lock *locktable_conflict(const struct locktable *table,
				      const struct lock *wanted);

/* Returns the first granted lock of this owner and kind in that range, or NULL.
 * With exclusive_only, shared locks do not count. */
const struct lock *locktable_find_own(const struct locktable *table,
				      const struct lock *range,
				      bool exclusive_only);

/* Takes a lock. Returns LOCKED, and changes nothing, if another lock conflicts.
 * Other errors: NO_LOCKS if the table is full; NOMEM. */
RFS_MUST_USE enum rfs_err locktable_take(struct locktable *table,
					 const struct lock *wanted);

/* Adds a lock to a copy of another table, without comparing it with the others.
 * Errors: NO_LOCKS, NOMEM. */
RFS_MUST_USE enum rfs_err locktable_append(struct locktable *table,
					   const struct lock *lock);

/* Takes the lock now, or queues the request under wanted->ticket, which must be
 * higher than all earlier tickets. *waits says which happened. Errors:
 * NO_LOCKS, NOMEM. */
RFS_MUST_USE enum rfs_err
locktable_wait(struct locktable *table, const struct lock *wanted, bool *waits);

/* Releases the locks that released->owner has of that kind in the range from
 * `first` to `last`. Splitting a lock takes another slot, so it can fail with
 * NO_LOCKS or NOMEM. */
RFS_MUST_USE enum rfs_err locktable_release(struct locktable *table,
					    const struct lock *released);

/* Removes a waiting request. Returns false if no request waits under this
 * ticket. */
bool locktable_cancel(struct locktable *table, uint64_t ticket);

/* Removes all locks and waiting requests of a session. */
void locktable_drop_session(struct locktable *table, uint64_t session);

/* Grants the requests that nothing blocks any more, and returns their number.
 * Call it after a release, cancel or drop. It needs no room, because a granted
 * request keeps its own slot. */
size_t locktable_settle(struct locktable *table);

bool locktable_is_waiting(const struct locktable *table, uint64_t ticket);
bool locktable_has_session(const struct locktable *table, uint64_t session);

/* Returns the request with which this owner waits, in any file, or NULL. Sets
 * *table to that file's table, which is valid until the next call. */
typedef const struct lock *locktable_find_wait(void *ctx, uint64_t session,
					       uint64_t owner,
					       const struct locktable **table);

/* locktable_is_deadlock() returns true if waiting for `wanted` would close a
 * cycle of owners that wait for each other. Cycles of more than
 * LOCKTABLE_CIRCLE_MAX owners are not found. */
#define LOCKTABLE_CIRCLE_MAX 32u
bool locktable_is_deadlock(const struct locktable *table,
			   const struct lock *wanted, locktable_find_wait *find,
			   void *ctx);

/* locktable_write() encodes the table, with this many bytes for each lock,
 * little-endian. */
#define LOCKTABLE_LOCK_BYTES 46u
void locktable_write(struct writer *w, const struct locktable *table);
/* Reads locks until the reader's end. Errors: CORRUPT, NO_LOCKS, NOMEM. The
 * table is initialised in any case. */
RFS_MUST_USE enum rfs_err locktable_read(struct reader *r,
					 struct locktable *table);

#endif
