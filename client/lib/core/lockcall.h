/* Turns one operation on a file's locks into requests, and interprets their
 * answers. It does no I/O. storaged/core/session/locks.h has the cluster's
 * rules.
 *
 * Most operations are one request; some need a second one. Until
 * lockcall_step() returns true, the caller carries out `next`:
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

/* How long a non-blocking lock request waits for another client to return its
 * lock delegation (its right to grant the file's locks by itself). After that
 * the file counts as locked, because that client may have any lock. */
#define LOCKCALL_RECALL_NS (3 * NS_PER_SEC)

enum lockcall_op {
	LOCKCALL_OPEN,
	LOCKCALL_CONFIRM,
	/* The next four operations act on the lock in lockcall.lock. */
	LOCKCALL_TAKE,
	/* Takes the lock, or queues the request. `value` gets the ticket (id)
	 * of the queued request, or 0 if the lock was granted at once. */
	LOCKCALL_WAIT,
	LOCKCALL_RELEASE,
	/* Tests for a conflicting lock; `value` is 1 if there is one. in_way
	 * then has that lock, if possible one of another session. */
	LOCKCALL_TEST,
	/* The next two operations check or cancel the queued request with the
	 * ticket of `lock`. `value` is 1 if the request was still waiting, and
	 * 0 if the lock was granted. */
	LOCKCALL_POLL,
	LOCKCALL_CANCEL,
	/* Takes the lock delegation: the right to grant the file's locks
	 * without asking the cluster. Fails with LOCKED if others have locks.
	 */
	LOCKCALL_BORROW,
	/* Takes a shared lock delegation: the right to grant shared locks,
	 * which other clients may have too. It ends with LOCKCALL_RESET. Fails
	 * with LOCKED if an exclusive lock is held or wanted. */
	LOCKCALL_SHARE,
	/* Returns the lock delegation to the cluster; `table` has the locks
	 * granted under it. */
	LOCKCALL_RETURN,
	/* Sets the session's locks on the file to exactly those in `table`, and
	 * cancels its waiting requests there. `table` may contain only locks
	 * that the session had before. Earlier commands without an answer can
	 * no longer take effect. Fails with NOENT if the file is gone. */
	LOCKCALL_RESET,
	/* Does LOCKCALL_RESET. If no other client has or wants a lock on the
	 * file, it also takes the lock delegation (see LOCKCALL_BORROW), and
	 * `value` is 1. */
	LOCKCALL_RESET_BORROW,
	/* Drops all of the session's locks and waiting requests on the file:
	 * LOCKCALL_RESET with an empty table. */
	LOCKCALL_CLEAR,
	/* The session `expired` had the locks in `table`. This operation gives
	 * them to the new `session`, before that session is in use. Fails with
	 * LOCKED if another client has taken one of them (F49). */
	LOCKCALL_RECLAIM,
	/* Like LOCKCALL_RECLAIM, but fails if another client has taken any lock
	 * on the file since the old session expired. The new session also gets
	 * the right to grant the file's locks by itself (the lock delegation),
	 * until it does a LOCKCALL_RESET. */
	LOCKCALL_RECLAIM_UNTOUCHED,
	/* `value` gets the first four bytes of the file, in host byte order. */
	LOCKCALL_READ_MAGIC,
};

struct lockcall {
	/* The caller sets the fields from here to `table`, with `next` equal to
	 * `op`. */
	enum lockcall_op op;
	enum lockcall_op next;
	uint64_t ino;
	uint64_t session;
	uint64_t expired;
	struct lock lock;
	const struct locktable *table;

	/* The results, valid once lockcall_step() has returned true. */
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

/* Reports that the caller has carried out lockcall->next, with the result err.
 * `call` is the finished request, or NULL for OPEN and CONFIRM. in_use is the
 * session in use now. Returns true if the whole operation has ended. */
bool lockcall_step(struct lockcall *lockcall, enum rfs_err err,
		   const struct call *call, uint64_t in_use);

/* Returns true if err means that the cluster did not answer in time. Only after
 * UNKNOWN may the request have taken effect. */
bool lockcall_is_outage(enum rfs_err err);

#endif
