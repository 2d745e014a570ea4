/* The state machine behind raftfs_lock() and raftfs_unlock(), which lock a
 * whole file. It does no I/O.
 *
 *	SETTLING -> OPENING -+-> TAKING ---------------+-> PAUSING -> SETTLING
 *	                     +-> CONVERTING, YIELDING -+      |
 *	                                                      v with a ticket
 *	          the wait is over: CANCELLING <---------- POLLING
 *
 * A command without an answer may leave a lock or a waiting request in the
 * cluster. A failed request must leave nothing behind (F20). So the file is *in
 * doubt* until the program has told the cluster that it has no lock there,
 * which *settles* the doubt. The host, the code that does the I/O, keeps the
 * list of doubts and also settles them periodically. No lock is requested
 * meanwhile.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_APPLOCK_H
#define RAFTFS_CLIENT_LIB_CORE_APPLOCK_H

#include "client/lib/core/fences.h"
#include "client/lib/core/lockcall.h"

/* What the caller of applock_step(), which does the I/O, must do next. */
enum applock_need {
	/* the operation has ended; `err` is its result */
	APPLOCK_NEEDS_NOTHING,
	/* Clear the locks that unanswered requests may have left (struct
	 * applock_doubt). Put the result into call.err. */
	APPLOCK_NEEDS_SETTLE,
	APPLOCK_NEEDS_CALL,  /* run `call` */
	APPLOCK_NEEDS_PAUSE, /* wait for pause_ns */
};

struct applock {
	/* The caller sets the fields from here to timeout_ns, and zeroes the
	 * rest. */
	uint64_t ino;
	uint32_t pid;
	bool unlocks;
	bool exclusive;
	int64_t wait_ns;
	/* The time limit for the cluster's answers. It applies only until the
	 * request begins to wait for another program's lock. */
	int64_t timeout_ns;

	/* Outputs of applock_step(), from here to `err`. */
	/* An unanswered request may have left a lock on the file. The caller
	 * must record that with applock_add_doubt() before the next task. */
	bool in_doubt;
	struct lockcall call;
	int64_t pause_ns;
	enum rfs_err err;

	enum {
		APPLOCK_NEW,
		APPLOCK_SETTLING,
		APPLOCK_OPENING,
		APPLOCK_TAKING,
		APPLOCK_CONVERTING,
		APPLOCK_YIELDING,
		APPLOCK_PAUSING,
		APPLOCK_POLLING,
		APPLOCK_CANCELLING,
		APPLOCK_RELEASING,
	} state;
	uint64_t session;
	/* Identifies the request while it waits in the cluster. */
	uint64_t ticket;
	bool has_waited;
	int64_t begun_ns;
};

/* Advances the lock operation, and returns what the caller must do next. Call
 * it at the start, and after each such task. It also records in `fences`
 * whether the file is locked, and in which session. now_ns is a time of
 * CLOCK_MONOTONIC_RAW. */
enum applock_need applock_step(struct applock *applock, struct fences *fences,
			       int64_t now_ns);

/* A file on which the session may have a lock without the program knowing it,
 * because a request got no answer. */
struct applock_doubt {
	struct applock_doubt *prev, *next;
	uint64_t ino;
	uint64_t session;
	uint32_t pid;
};

void applock_add_doubt(struct applock_doubt **doubts,
		       const struct applock *applock);

/* Fills *call with the operation that clears the session's locks on the first
 * file in `doubts`. Returns false if the list is empty. */
bool applock_next_doubt(const struct applock_doubt *doubts,
			struct lockcall *call);

/* Call after the operation of applock_next_doubt() has run. Removes the file
 * from `doubts`, unless it returns an error. */
enum rfs_err applock_doubt_answered(struct applock_doubt **doubts,
				    const struct lockcall *call);

void applock_free_doubts(struct applock_doubt **doubts);

#endif
