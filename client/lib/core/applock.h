/* The decisions of raftfs_lock() and raftfs_unlock(): a lock of a whole file.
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

/* The host's next task. */
enum applock_need {
	APPLOCK_NEEDS_NOTHING, /* `err` is the result */
	APPLOCK_NEEDS_SETTLE,  /* end all doubts; the result goes to call.err */
	APPLOCK_NEEDS_CALL,    /* run `call` */
	APPLOCK_NEEDS_PAUSE,   /* wait for pause_ns */
};

struct applock {
	/* Set by the caller; the rest is zero. */
	uint64_t ino;
	uint32_t pid;
	bool unlocks;
	bool exclusive;
	int64_t wait_ns;
	/* Time limit of an outage before the wait for the lock begins. */
	int64_t timeout_ns;

	/* Effects. */
	bool in_doubt; /* call applock_add_doubt() before the task */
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

/* Runs the first step, or the step after a task, and returns the next task.
 * Sets and removes the file's fence (fences.h). now_ns is raw time. */
enum applock_need applock_step(struct applock *applock, struct fences *fences,
			       int64_t now_ns);

/* A file where the session may have a lock that the program does not know. */
struct applock_doubt {
	struct applock_doubt *prev, *next;
	uint64_t ino;
	uint64_t session;
	uint32_t pid;
};

void applock_add_doubt(struct applock_doubt **doubts,
		       const struct applock *applock);

/* Fills *call with the operation that settles the first doubt. Returns false if
 * there is no doubt. */
bool applock_next_doubt(const struct applock_doubt *doubts,
			struct lockcall *call);

/* Call after that operation has run. If it returns an error, the doubt
 * stays. */
enum rfs_err applock_doubt_answered(struct applock_doubt **doubts,
				    const struct lockcall *call);

void applock_free_doubts(struct applock_doubt **doubts);

#endif
