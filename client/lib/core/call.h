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
	CALL_SENDING,	  /* partly in the socket; at most one call at a time */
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
	struct wire_sink *sink; /* if NULL, read data stays in `reply` */
	bool mutation;
	/* The call waits for no earlier change; see lib/session.h. */
	bool first;
	/* No program sees the answer, so even a stopped client may make the
	 * call (F39). */
	bool is_for_status;
	/* BUSY ends the call; the caller decides about a retry */
	bool takes_busy;
	/* The only session in which this mutation may take effect; 0 for
	 * any. */
	uint64_t fence;
	int64_t deadline_ns; /* on the raw clock */
	bool is_patient;     /* the deadline moves with inflight.paused_ns */
	/* Once in flight, the call outlasts its deadline and stays in its
	 * session. */
	bool persists;
	/* From this raw time on, an answer with awaits_holder ends the call, so
	 * that it gives way (asker.h); 0 for never. */
	int64_t gives_way_ns;
	struct saved_call
		*saved; /* gets the progress of a mutation; may be NULL */

	/* The outcome. */
	/* The result once DONE; before that, the last answer. */
	enum rfs_err err;
	bool maybe_done; /* an unanswered attempt may have taken effect */
	/* err is TIMEDOUT, and the call will never take effect. */
	bool has_given_way;
	/* Set if err is OK; call_fini() frees it. */
	DistributedFs__FileReply *reply;
	/* Descriptor sent with the reply, or -1; call_fini() closes it. */
	int fd;
	char reason[CALL_REASON_MAX];

	/* Private to exchange.c. */
	enum call_need need;
	/* The session for which the call's names were checked against the
	 * fences. */
	uint64_t checked_in;
	unsigned int names_checked;

	/* Private to session_lease.c. */
	int64_t asked_boot_ns;

	/* Private to inflight.c. */
	enum call_state state;
	bool is_probe;
	bool is_withdrawn; /* a probe is sent in place of the request */
	/* It began as a write that the node may hold back. */
	bool is_of_stream;
	bool expired;	  /* its time limit has ended it */
	int64_t begun_ns; /* when it was put in flight */
	/* The call is not sent until it can acknowledge this seq; 0 if it need
	 * not wait. */
	uint64_t after_seq;
	int64_t retry_ns;
	int64_t backoff_ns;
	struct call *prev, *next;

	/* Private to the host. */
	void *waiter;		   /* NULL if no thread waits for the call */
	const struct asker *asker; /* for whom the call is made; may be NULL */
};

#endif
