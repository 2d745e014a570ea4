/* The requests in flight: sent, answered, sent again when they must be.
 *
 * There is no thread of its own. Of the threads that wait for an answer one
 * pumps (connects, sends, receives, hands out answers, ends overdue calls)
 * while the others sleep; when its own answer is there it passes the role on.
 * So a single caller pays no thread switch, and many share one socket.
 *
 *	         submit            sent               answer
 *	(new) ----------> WAITING ------> SENT -----------------> DONE
 *	                     ^              |                      ^
 *	                     +--------------+                      |
 *	              link lost, or "try again"      time limit ---+
 *
 * Exactly once: a mutation keeps its (session, seq) over every resend, on any
 * node. maybe_done remembers that an attempt may have got through unanswered;
 * such a call can end only by an answer or as RFS_ERR_UNKNOWN.
 *
 * Of several nodes one is asked at a time. When it stays silent, or only
 * refuses, another one is asked the same: after some seconds, and within a third
 * of the time limit of any call in flight. A silence lasts from the first
 * request that was not answered, also when the caller has given that one up and
 * asked again. A silent node is avoided for a while.
 */
#ifndef RAFTFS_CLIENT_LIB_CHANNEL_H
#define RAFTFS_CLIENT_LIB_CHANNEL_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/lib/dial.h"
#include "client/lib/endpoints.h"
#include "client/lib/link.h"
#include "client/lib/wire.h"
#include "common/err.h"

#define CHANNEL_CALLS_MAX  128u
#define CHANNEL_BYTES_MAX  (16u * 1024 * 1024)
#define CHANNEL_REASON_MAX 160

enum call_state {
	CALL_WAITING = 0, /* to be sent, not before retry_ns */
	CALL_SENDING,	  /* half of it is in the socket; at most one */
	CALL_SENT,
	CALL_DONE,
};

/* One request. Filled by the caller: request (what it points to stays until
 * DONE), sink, mutation, deadline_ns. The rest is the channel's. */
struct call {
	DistributedFs__FileRequest request;
	struct wire_sink *sink; /* NULL: data stays in reply */
	bool mutation;
	bool first; /* it waits for no earlier change: session.h */
	bool takes_busy; /* BUSY ends it; the caller decides about a retry */
	uint64_t fence; /* a mutation for this session alone; 0: for any */
	int64_t deadline_ns; /* raw */

	int64_t begun_ns; /* when it was put in flight */
	enum call_state state;
	bool maybe_done;
	bool awaited;	  /* a thread sleeps on `done` */
	enum rfs_err err; /* DONE: the result; before: the last answer */
	DistributedFs__FileReply *reply; /* with err OK; call_fini() frees */
	int fd; /* that came with it, or -1; call_fini() closes */
	char reason[CHANNEL_REASON_MAX];
	int64_t retry_ns;
	int64_t backoff_ns;
	pthread_cond_t changed;
	struct call *next;
	struct call *previous;
};

struct channel {
	pthread_mutex_t lock; /* everything below */
	struct endpoints endpoints;
	_Atomic size_t endpoint_index; /* raftfs_endpoint() takes no lock */
	struct link link;
	int wake_fd; /* eventfd: look again */
	bool pumping;

	struct call *first; /* in flight, oldest first */
	struct call *last;
	size_t call_count;
	size_t call_bytes;
	pthread_cond_t room;
	uint64_t next_id;

	struct call *sending;
	uint8_t head[WIRE_HEAD_BYTES_MAX];
	struct iovec parts[2];
	size_t sent_bytes;

	int64_t connect_ns; /* not before */
	int64_t connect_backoff_ns;
	int64_t refused_ns;  /* since when only refusals; 0: no */
	int64_t silent_ns;   /* since when this node owes an answer; 0: none */
	int64_t patience_ns; /* with a silent node, while there are others */
	int64_t avoid_ns[CONFIG_NODES_MAX]; /* it was silent: not before */
	char connect_reason[CHANNEL_REASON_MAX]; /* of the last failure */
	struct dial_export export; /* remote: as of the last connection */

	uint64_t session; /* 0: none */
	uint64_t next_seq;
	/* The node's last notice of orphans; 0: none since somebody took it. */
	_Atomic uint64_t orphans_index;
	/* Set with each connection, for keep.c. */
	_Atomic bool is_new;

	/* As channel_buffers() has set them; NULL: the program sends at once. */
	void (*on_node_stops)(void *ctx);
	void *node_stops_ctx;
	_Atomic bool node_stops; /* it has said so on this link */
	bool flushed;		 /* since then */
};

RFS_MUST_USE enum rfs_err channel_init(struct channel *channel,
				       const struct endpoints *endpoints);
/* No call may be in flight. */
void channel_fini(struct channel *channel);

void call_init(struct call *call, DistributedFs__FileOp op);
void call_fini(struct call *call);

/* Try each endpoint once, now. CLOSED: none answers; DENIED, LIMIT: a remote
 * client is refused. */
RFS_MUST_USE enum rfs_err channel_connect(struct channel *channel,
					  int64_t until_ns,
					  char reason[CHANNEL_REASON_MAX]);

/* Put a call in flight; waits while the channel is full. A mutation takes the
 * next seq. NO_SESSION: it is a mutation and there is no session (nothing was
 * sent, the call is not in flight); TIMEDOUT: no room until the deadline. */
RFS_MUST_USE enum rfs_err channel_submit(struct channel *channel,
					 struct call *call);

/* Wait until the whole request is in the socket, or it is done. For callers
 * that do something else before they wait for the answer. */
void channel_flush(struct channel *channel, struct call *call);

/* Wait for the answer: the call leaves the flight when that arrives, fetched or
 * not. Returns call->err. */
RFS_MUST_USE enum rfs_err channel_wait(struct channel *channel,
				       struct call *call);

/* The program keeps changes back. A node on this machine that is about to stop
 * then waits for channel_flushed(), for a limited time. on_node_stops() is
 * called under the channel's lock, by the thread that pumps. */
void channel_buffers(struct channel *channel, void (*on_node_stops)(void *ctx),
		     void *ctx);

/* Nothing is kept back any more; the next request tells the node. False: this
 * node does not wait for that. */
bool channel_flushed(struct channel *channel);

/* Use another endpoint from now on, unless something is in flight. */
void channel_prefer(struct channel *channel, size_t endpoint_index);

/* Move what is in flight though nobody waits for it (writes behind). Returns
 * after at most timeout_ns, sooner when another thread pumps. */
void channel_turn(struct channel *channel, int64_t timeout_ns);

#endif
