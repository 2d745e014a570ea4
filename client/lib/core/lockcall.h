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
 * delegation. After that the file counts as locked, because the holder may have
 * any lock. */
#define LOCKCALL_RECALL_NS (3 * NS_PER_SEC)

enum lockcall_op {
	LOCKCALL_OPEN,
	LOCKCALL_CONFIRM,
	/* The next four operations use `lock`. */
	LOCKCALL_TAKE,
	LOCKCALL_WAIT, /* `value` gets the ticket, or 0 if granted at once */
	LOCKCALL_RELEASE,
	/* `value` is 1 if a lock conflicts. in_way then has that lock, if
	 * possible one of another session. */
	LOCKCALL_TEST,
	/* The next two operations use the ticket of `lock`. `value` is 1 if the
	 * request was still waiting, and 0 if the lock was granted. */
	LOCKCALL_POLL,
	LOCKCALL_CANCEL,
	/* Take the lock delegation. Fails with LOCKED if others have locks. */
	LOCKCALL_BORROW,
	/* Return the lock delegation; `table` has the granted locks. */
	LOCKCALL_RETURN,
	/* From now on the session has exactly the locks of `table`, and waits
	 * for none. It must have had each of them. Earlier commands without an
	 * answer can no longer take effect. Fails with NOENT if the file is
	 * gone. */
	LOCKCALL_RESET,
	/* RESET, and also BORROW if nobody else has or wants a lock; `value` is
	 * then 1. */
	LOCKCALL_RESET_BORROW,
	/* RESET with no locks. */
	LOCKCALL_CLEAR,
	/* Gives `session`, before it is in use, the locks in `table`, which the
	 * session `expired` had. Fails with LOCKED if another client has taken
	 * one of them (F49). */
	LOCKCALL_RECLAIM,
	/* Like RECLAIM, but fails if another client has taken any lock on the
	 * file. The session gets the lock delegation until its RESET. */
	LOCKCALL_RECLAIM_UNTOUCHED,
	/* `value` gets the first four bytes of the file, in host byte order. */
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

	/* The locks encoded for a request; kept until lockcall_step(). */
	uint8_t *image;
};

/* Fills a new call with the next request. The only error is NOMEM; pass it to
 * lockcall_step(). */
RFS_MUST_USE enum rfs_err lockcall_fill(struct lockcall *lockcall,
					struct call *call);

/* Reports that the host has carried out `next` with the result err. `call` is
 * NULL for OPEN and CONFIRM. in_use is the session in use now. Returns true if
 * the operation has ended. */
bool lockcall_step(struct lockcall *lockcall, enum rfs_err err,
		   const struct call *call, uint64_t in_use);

/* Returns true if err means that the cluster did not answer in time. Only after
 * UNKNOWN may the request have taken effect. */
bool lockcall_is_outage(enum rfs_err err);

#endif
