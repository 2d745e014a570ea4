/* One request of libraftfs, from its start to its outcome.
 *
 *	       inflight_add()      sent                answer
 *	(new) ------------> WAITING ------> SENT -----------------> DONE
 *	                       ^              |                      ^
 *	                       +--------------+                      |
 *	                link lost, or "try again"      time limit ---+
 *
 * call_init() and call_fini() of client/lib/channel.h make and free one.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_CALL_H
#define RAFTFS_CLIENT_LIB_CORE_CALL_H

#include <stdbool.h>
#include <stdint.h>

#include "client/lib/core/saved_call.h"
#include "common/err.h"
#include "common/list.h"
#include "proto/files.pb-c.h"

#define CALL_REASON_MAX 160

enum call_state {
	CALL_WAITING = 0, /* to be sent, not before retry_ns */
	CALL_SENDING,	  /* half of it is in the socket; at most one */
	CALL_SENT,
	CALL_DONE,
};

/* The host's next task for a call; see exchange.h. */
enum call_need {
	CALL_NEEDS_START = 0,
	CALL_NEEDS_SESSION,
	CALL_NEEDS_LOOKUP,
	CALL_NEEDS_ROOM,
	CALL_NEEDS_ANSWER,
	CALL_NEEDS_DISCARD,
	CALL_NEEDS_NOTHING,
};

struct call {
	/* Set by the caller. The memory of the request stays until DONE. */
	DistributedFs__FileRequest request;
	struct wire_sink *sink; /* NULL: data stays in reply */
	bool mutation;
	bool first;	    /* it waits for no earlier change: lib/session.h */
	bool is_for_status; /* no program sees its answer (F39) */
	bool takes_busy;    /* BUSY ends it; the caller decides about a retry */
	uint64_t fence;	    /* a mutation for this session alone; 0: for any */
	int64_t deadline_ns; /* raw */
	bool is_patient;     /* the deadline moves with inflight.paused_ns */
	/* Once in flight it outlasts its deadline, and stays in its session. */
	bool persists;
	/* Raw. From then on, an answer with awaits_holder ends it; 0: never. */
	int64_t gives_way_ns;
	struct saved_call
		*saved; /* gets the progress of a mutation; may be NULL */

	/* The outcome. */
	enum rfs_err err;   /* DONE: the result; before: the last answer */
	bool maybe_done;    /* an attempt may have got through unanswered */
	bool has_given_way; /* err is TIMEDOUT, and it never takes effect */
	DistributedFs__FileReply *reply; /* with err OK; call_fini() frees */
	int fd; /* that came with it, or -1; call_fini() closes */
	char reason[CALL_REASON_MAX];

	/* exchange.c */
	enum call_need need;
	uint64_t checked_in; /* the session for which its names are checked */
	unsigned int names_checked;

	/* session_lease.c */
	int64_t asked_boot_ns;

	/* inflight.c */
	enum call_state state;
	bool is_probe;
	bool is_withdrawn;  /* a probe goes in its place */
	bool is_of_stream;  /* it began as a write that may wait */
	bool expired;	    /* its time limit has ended it */
	int64_t begun_ns;   /* when it was put in flight */
	uint64_t after_seq; /* it must acknowledge this one; 0: any */
	int64_t retry_ns;
	int64_t backoff_ns;
	struct call *prev, *next;

	/* The host's. */
	void *waiter;		   /* NULL: nobody waits for the call */
	const struct asker *asker; /* for whom it waits; may be NULL */
};

#endif
