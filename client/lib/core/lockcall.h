/* One operation on the locks of a file, as requests and the meaning of their
 * answers. storaged/core/session/locks.h has the cluster's rules.
 *
 * Most operations are one request; some need a second one. Until
 * lockcall_step() returns true, the host carries out `next`:
 *
 *	OPEN     provide a session, and store it in `session`
 *	CONFIRM  is `session` still in use? Renew it if its lease has run out
 *	others   run the call that lockcall_fill() makes
 *
 * Errors beside those of every call:
 *  - LOCKED, DEADLOCK, NO_LOCKS
 *  - BUSY: another client has the delegation and is asked for it
 *  - NO_SESSION: the session has ended, and its locks with it
 *  - UNKNOWN: the caller does not know what it has; see RESET
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_LOCKCALL_H
#define RAFTFS_CLIENT_LIB_CORE_LOCKCALL_H

#include "client/lib/core/call.h"
#include "common/locktable.h"
#include "common/units.h"

/* A request that must not wait for a lock waits this long for the return of a
 * delegation. Then the file counts as locked: the holder may have any lock. */
#define LOCKCALL_RECALL_NS (3 * NS_PER_SEC)

enum lockcall_op {
	LOCKCALL_OPEN,
	LOCKCALL_CONFIRM,
	/* With `lock`. */
	LOCKCALL_TAKE,
	LOCKCALL_WAIT, /* value: the ticket; 0: it was granted at once */
	LOCKCALL_RELEASE,
	LOCKCALL_TEST, /* value 1: in_way is set, if possible to another
			* session's lock */
	/* With the ticket of `lock`. value 1: it waited; else it is granted. */
	LOCKCALL_POLL,
	LOCKCALL_CANCEL,
	/* Take the lock delegation. LOCKED: others have locks. */
	LOCKCALL_BORROW,
	/* Return it; `table` has the granted locks. */
	LOCKCALL_RETURN,
	/* From now on the session has exactly the locks of `table`, and waits
	 * for none. It must have had each of them. Earlier commands without an
	 * answer can no longer take effect. NOENT: the file is gone. */
	LOCKCALL_RESET,
	/* RESET, and BORROW if nobody else has or wants a lock: value 1. */
	LOCKCALL_RESET_BORROW,
	/* RESET to nothing. */
	LOCKCALL_CLEAR,
	/* Before `session` is in use: it gets the locks in `table`, which the
	 * session `expired` had. LOCKED: another client has taken one (F49). */
	LOCKCALL_RECLAIM,
	/* The same, but any lock of another client counts. The session gets
	 * the delegation until its RESET. */
	LOCKCALL_RECLAIM_UNTOUCHED,
	/* value: the first four bytes of the file, in the host's order. */
	LOCKCALL_READ_MAGIC,
};

struct lockcall {
	/* Set by the caller, with next = op. */
	enum lockcall_op op;
	enum lockcall_op next;
	uint64_t ino;
	uint64_t session;
	uint64_t expired;
	struct lock lock;
	const struct locktable *table;

	/* The result. */
	enum rfs_err err;
	uint64_t value;
	struct lock in_way;

	uint8_t *image; /* of the locks in a request, until lockcall_step() */
};

/* Make a new call the next request. Errors: NOMEM; pass it to lockcall_step().
 */
RFS_MUST_USE enum rfs_err lockcall_fill(struct lockcall *lockcall,
					struct call *call);

/* The host has carried out `next` with this result. call: NULL for OPEN and
 * CONFIRM. in_use: the session in use now. True: the operation has ended. */
bool lockcall_step(struct lockcall *lockcall, enum rfs_err err,
		   const struct call *call, uint64_t in_use);

/* Did the cluster not answer in time? Only after UNKNOWN may it have acted. */
bool lockcall_is_outage(enum rfs_err err);

#endif
