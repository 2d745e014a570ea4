/* The decisions of raftfs_lock() and raftfs_unlock(): a lock of a whole file.
 *
 *	SETTLING -> OPENING -+-> TAKING ---------------+-> PAUSING -> SETTLING
 *	                     +-> CONVERTING, YIELDING -+      |
 *	                                                      v with a ticket
 *	          the wait is over: CANCELLING <---------- POLLING
 *
 * A command without an answer may leave a lock or a waiting request in the
 * cluster. The file is then in doubt, until the cluster has heard that this
 * program has nothing there (rule F20). The host keeps the list of doubts, and
 * also settles them periodically. No lock is asked for while it does.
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
	int64_t timeout_ns; /* for an outage before the wait has begun */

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
	uint64_t ticket; /* it waits in the cluster */
	bool has_waited;
	int64_t begun_ns;
};

/* The first step, or the one after a task. It sets and removes the file's
 * fence. now_ns is raw. */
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

/* The operation that ends the first doubt. False: there is none. */
bool applock_next_doubt(const struct applock_doubt *doubts,
			struct lockcall *call);

/* The operation has run. An error: the doubt stays. */
enum rfs_err applock_doubt_answered(struct applock_doubt **doubts,
				    const struct lockcall *call);

void applock_free_doubts(struct applock_doubt **doubts);

#endif
