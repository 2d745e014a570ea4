/* Advisory locks of one file: flock(2), fcntl(2) ranges, and waiting requests.
 *
 * An owner is whatever holds locks as one: a process, or an open file
 * description. Two locks conflict if they are of one kind, overlap, are of
 * different owners, and not both shared. A new lock replaces what its owner has
 * in that range, as fcntl(2) says; a file lock covers the whole file.
 *
 * A request waits only for granted locks, as on Linux: a program may take a
 * shared lock that its parent has while a writer waits for both. Of the
 * requests that can be granted, the one with the lowest ticket comes first.
 *
 * The same table serves the state machine, where the cluster decides, and a
 * mount that has the file's lock delegation. Memory grows as needed up to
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
#define LOCKTABLE_END	    UINT64_MAX /* the last byte, wherever that is */

enum lock_kind {
	LOCK_RANGE = 0, /* fcntl(2) */
	LOCK_FILE = 1,	/* flock(2); first 0, last LOCKTABLE_END */
};

struct lock {
	uint64_t session; /* the client's session; 0 in a table of one client */
	uint64_t owner;	  /* unique within the session */
	uint64_t first;	  /* first byte */
	uint64_t last;	  /* last byte, included */
	/* Identifies a waiting request; 0 for a granted lock. */
	uint64_t ticket;
	uint32_t pid; /* for F_GETLK */
	enum lock_kind kind;
	bool exclusive;
};

struct locktable {
	struct lock *locks; /* unordered, except that tickets ascend */
	size_t count;
	size_t capacity;
	/* Use the rules for log entries before format 14, whose results must
	 * not change. A request then also waits behind earlier requests, unless
	 * its own owner blocks those. And each release needs room in the
	 * table. */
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

/* Takes the lock now, or queues the request under wanted->ticket, which must be
 * higher than all earlier tickets. *waits says which happened. Errors:
 * NO_LOCKS, NOMEM. */
RFS_MUST_USE enum rfs_err
locktable_wait(struct locktable *table, const struct lock *wanted, bool *waits);

/* Give up what the owner has of that kind from first to last. Splitting a lock
 * may need room: NO_LOCKS, NOMEM. */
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

/* A little-endian image of LOCKTABLE_LOCK_BYTES for each lock. */
#define LOCKTABLE_LOCK_BYTES 46u
void locktable_write(struct writer *w, const struct locktable *table);
/* Reads locks until the reader's end. Errors: CORRUPT, NO_LOCKS, NOMEM. The
 * table is initialised in any case. */
RFS_MUST_USE enum rfs_err locktable_read(struct reader *r,
					 struct locktable *table);

#endif
