/* A request in the session of its client: opening a session for it, checking
 * its fences, starting over in a new session, and naming its outcome.
 *
 *	START -+-> SESSION --+
 *	       |<------------+
 *	       +-> LOOKUP (only while a lock is lost; once for each name)
 *	       +-> ROOM (only while too much is in flight)
 *	       +-> ANSWER --> NOTHING
 *	       |     | the session had ended, and no attempt got through
 *	       +-- DISCARD
 *
 * Each step returns the host's next task, and the next step gets its result:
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

/* Returns true if the call is one change of names, attributes or content. */
bool exchange_changes_tree(const struct call *call);

/* Bind a mutation to the session of the locks on its file, unless it has a
 * fence. Call this when the program makes the change, before any wait. */
void exchange_bind(const struct fences *fences, struct call *call);

/* Lets a read be up to stale_ms old, or come from a backup view, if its
 * operation allows that. */
void exchange_allow_old(struct call *call, uint32_t stale_ms, uint64_t view);

enum call_need exchange_step(struct inflight *inflight,
			     const struct fences *fences, struct call *call,
			     const struct exchange_event *event);

/* Turns the new call `lookup` into the lookup that `call` needs. */
void exchange_name(const struct call *call, struct call *lookup);

#endif
