/* Advisory locks of one file: flock(2), fcntl(2) ranges, and those that wait.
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
 * mount that a file's locks are lent to. Memory grows as needed up to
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
	uint64_t session; /* the client's; 0 in a table of one client */
	uint64_t owner;	  /* within the session */
	uint64_t first;	  /* byte */
	uint64_t last;	  /* byte, included */
	uint64_t ticket;  /* of one that waits; 0: granted */
	uint32_t pid;	  /* for F_GETLK */
	enum lock_kind kind;
	bool exclusive;
};

struct locktable {
	struct lock *locks; /* in no order, but that tickets rise */
	size_t count;
	size_t capacity;
	/* For log entries before format 14, whose results must stay: a request
	 * also waits behind earlier ones that its owner does not hold up, and
	 * each release needs room. */
	bool old_rules;
};

void locktable_init(struct locktable *table);
void locktable_fini(struct locktable *table);

/* The granted lock that stands in the way; NULL: none does. */
const struct lock *locktable_conflict(const struct locktable *table,
				      const struct lock *wanted);

/* The first granted lock of this owner and kind in that range; NULL: none.
 * exclusive_only: shared ones do not count. */
const struct lock *locktable_find_own(const struct locktable *table,
				      const struct lock *range,
				      bool exclusive_only);

/* Take a lock. OK: granted. LOCKED: not, and nothing was done. NO_LOCKS: the
 * table is full; NOMEM. */
RFS_MUST_USE enum rfs_err locktable_take(struct locktable *table,
					 const struct lock *wanted);

/* Take it now, or wait under wanted->ticket, which is higher than all before.
 * *waits says which. NO_LOCKS, NOMEM. */
RFS_MUST_USE enum rfs_err
locktable_wait(struct locktable *table, const struct lock *wanted, bool *waits);

/* Give up what the owner has of that kind from first to last. Splitting a lock
 * may need room: NO_LOCKS, NOMEM. */
RFS_MUST_USE enum rfs_err locktable_release(struct locktable *table,
					    const struct lock *released);

/* A request no longer waits. False: it does not wait (any more). */
bool locktable_cancel(struct locktable *table, uint64_t ticket);

/* All that a session has or waits for. */
void locktable_drop_session(struct locktable *table, uint64_t session);

/* After a release, cancel or drop: grant what nothing blocks any more. How many
 * were granted. NO_LOCKS never: a granted request uses its own place. */
size_t locktable_settle(struct locktable *table);

bool locktable_is_waiting(const struct locktable *table, uint64_t ticket);
bool locktable_has_session(const struct locktable *table, uint64_t session);

/* For what does this owner wait, in any file? NULL: for nothing. *table is
 * where it waits, valid until the next call. */
typedef const struct lock *locktable_find_wait(void *ctx, uint64_t session,
					       uint64_t owner,
					       const struct locktable **table);

/* Would waiting for `wanted` close a circle of owners that wait for each other?
 * Circles over more than LOCKTABLE_CIRCLE_MAX owners are not found. */
#define LOCKTABLE_CIRCLE_MAX 32u
bool locktable_is_deadlock(const struct locktable *table,
			   const struct lock *wanted, locktable_find_wait *find,
			   void *ctx);

/* A little-endian image of LOCKTABLE_LOCK_BYTES for each lock. */
#define LOCKTABLE_LOCK_BYTES 46u
void locktable_write(struct writer *w, const struct locktable *table);
/* Until the reader's end. CORRUPT; NO_LOCKS; NOMEM. The table is initialised in
 * any case. */
RFS_MUST_USE enum rfs_err locktable_read(struct reader *r,
					 struct locktable *table);

#endif
