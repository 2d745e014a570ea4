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

/* The next task that exchange_step() (exchange.h) asks the I/O code to do for a
 * call. */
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
	/* The caller sets the fields from here to `saved`. Memory that the
	 * request points to must stay valid until the call is CALL_DONE. */
	DistributedFs__FileRequest request;
	/* Where the data of a read goes. If NULL, the data stays in `reply`. */
	struct wire_sink *sink;
	bool mutation;
	/* If true, the call may overtake earlier changes that this client has
	 * buffered and not yet sent (client/lib/session.h). */
	bool first;
	/* The call only serves status reports; no program sees its answer. So
	 * it is allowed even after the client was stopped, when other calls
	 * fail (F39). */
	bool is_for_status;
	/* If true, the answer BUSY ends the call, and the caller decides about
	 * a retry. */
	bool takes_busy;
	/* If not 0, the id of a session: this mutation takes effect only while
	 * that session lasts. */
	uint64_t fence;
	int64_t deadline_ns; /* a time of CLOCK_MONOTONIC_RAW */
	/* If true, the deadline is extended by the time for which the cluster
	 * waits for slow nodes that catch up (inflight.paused_ns). */
	bool is_patient;
	/* If true, the call does not end at its deadline once it is in flight,
	 * and is never repeated in another session. */
	bool persists;
	/* A call may have to wait until another client returns its delegation
	 * (its exclusive right to files). The node then answers with
	 * awaits_holder. From this time (CLOCK_MONOTONIC_RAW) on, such an
	 * answer ends the call without effect, and the caller repeats it later
	 * (asker.h). 0 means never. */
	int64_t gives_way_ns;
	/* Records the progress of a change, so that another process can finish
	 * it after a crash. May be NULL. */
	struct saved_call *saved;

	/* The fields from here to `reason` are the call's outcome. */
	/* The result, once the call is CALL_DONE. Before that, the error of the
	 * last answer. */
	enum rfs_err err;
	bool maybe_done; /* an unanswered attempt may have taken effect */
	/* The call has stopped waiting for another client's delegation. `err`
	 * is TIMEDOUT, and the call will never take effect. */
	bool has_given_way;
	/* The node's reply, if err is OK; call_fini() frees it. */
	DistributedFs__FileReply *reply;
	/* Descriptor sent with the reply, or -1; call_fini() closes it. */
	int fd;
	char reason[CALL_REASON_MAX];

	/* Private to exchange.c. */
	enum call_need need;
	/* The session in which the call's file names were checked for lost
	 * locks (fences.h). The check is needed because a call must not change
	 * a file whose lock was lost. */
	uint64_t checked_in;
	unsigned int names_checked;

	/* A time of clock_boot_ns() before the request was sent; 0 if unknown.
	 */
	int64_t began_boot_ns;

	/* Private to session_lease.c. */
	int64_t asked_boot_ns;

	/* Private to inflight.c. */
	enum call_state state;
	bool is_probe;
	/* The request is being cancelled. In its place the client sends a
	 * request that has the same sequence number and always fails, so that
	 * the original can no longer take effect. */
	bool is_withdrawn;
	/* The call began as a write that the node may delay, to commit it
	 * together with others. */
	bool is_of_stream;
	bool expired;	  /* its time limit has ended it */
	int64_t begun_ns; /* when it was put in flight */
	/* The client may have given up an earlier change whose outcome is
	 * unknown. This is that change's sequence number, or 0. That change
	 * must not take effect after this call. This call prevents that by
	 * acknowledging the number. It can do so only when all older changes
	 * have ended, so it is not sent before then. */
	uint64_t after_seq;
	int64_t retry_ns;
	int64_t backoff_ns;
	struct call *prev, *next;

	/* Private to the code that does the I/O, such as client/lib/channel.c.
	 */
	/* Wakes the thread that waits for the call; NULL if no thread waits. */
	void *waiter;
	/* The user on whose behalf the call is made; may be NULL. */
	const struct asker *asker;
};

#endif
