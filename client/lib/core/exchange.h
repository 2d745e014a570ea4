/* Takes one request through its client's session, without I/O. It opens a
 * session if needed, and checks that the file's locks were not lost (fences.h).
 * If the session has ended, it starts over in a new one. Finally it determines
 * the request's outcome.
 *
 *	START -+-> SESSION --+
 *	       |<------------+
 *	       +-> LOOKUP (only while a lock is lost; once for each name)
 *	       +-> ROOM (only while too much is in flight)
 *	       +-> ANSWER --> NOTHING
 *	       |     | the session had ended, and no attempt got through
 *	       +-- DISCARD
 *
 * Each step returns a task for the caller, which does the I/O. The next step
 * gets the task's result:
 *
 *	SESSION  open a session, unless there is one by now
 *	LOOKUP   look up the name of exchange_name(); the result is the inode
 *	ROOM     wait for inflight_has_room(); TIMEDOUT at the call's deadline
 *	ANSWER   the call is in flight: send it, and wait until it is DONE
 *	DISCARD  free call->reply
 *	NOTHING  call->err is the outcome; any step may lead here
 *
 * An error other than UNKNOWN means that a mutation has not happened, and never
 * will.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_EXCHANGE_H
#define RAFTFS_CLIENT_LIB_CORE_EXCHANGE_H

#include "client/lib/core/fences.h"
#include "client/lib/core/inflight.h"

struct exchange_event {
	enum rfs_err err; /* result of SESSION, LOOKUP or ROOM */
	uint64_t ino;	  /* result of LOOKUP */
	int64_t now_ns;	  /* on the raw clock */
};

/* Returns true if the call changes the file tree: a name, a file's attributes
 * or its content. */
bool exchange_changes_tree(const struct call *call);

/* If the program has locks on the file that the call changes, sets call->fence
 * to the session of those locks. The change then fails if the locks are lost. A
 * fence that is already set stays. Call this when the program makes the change,
 * before any wait. */
void exchange_bind(const struct fences *fences, struct call *call);

/* Lets a read return older data. The data may be up to stale_ms old, or come
 * from `view`, the frozen tree of a backup. Calls for which that is not
 * possible stay unchanged. */
void exchange_allow_old(struct call *call, uint32_t stale_ms, uint64_t view);

enum call_need exchange_step(struct inflight *inflight,
			     const struct fences *fences, struct call *call,
			     const struct exchange_event *event);

/* Turns the new call `lookup` into the look-up of a file name that `call` needs
 * next (CALL_NEEDS_LOOKUP). */
void exchange_name(const struct call *call, struct call *lookup);

#endif
