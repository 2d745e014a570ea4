/* The link to a node, and the threads that move the calls of core/inflight.h.
 *
 * The channel has no thread of its own. One of the threads that wait for an
 * answer *pumps*: it connects, sends, receives, hands out answers and ends
 * overdue calls. The other threads sleep. When its own answer arrives, the
 * pumping thread passes that role on. So a single caller needs no thread
 * switch, and many callers share one socket.
 */
#ifndef RAFTFS_CLIENT_LIB_CHANNEL_H
#define RAFTFS_CLIENT_LIB_CHANNEL_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/lib/core/belonging.h"
#include "client/lib/core/failover.h"
#include "client/lib/core/inflight.h"
#include "client/lib/dial.h"
#include "client/lib/endpoints.h"
#include "client/lib/link.h"
#include "client/lib/wire.h"
#include "common/err.h"

#define CHANNEL_REASON_MAX CALL_REASON_MAX

/* The time limit, and the deadline, of a call that waits for ever. */
#define CHANNEL_NO_LIMIT INT64_MAX
/* How often such a wait asks gives_up() whether it should end. */
#define CHANNEL_ASK_NS INT64_C(250000000)

struct channel {
	pthread_mutex_t lock; /* guards all fields below */
	struct inflight inflight;
	struct belonging belonging;
	/* Why a node belongs to another cluster or history. It no longer
	 * changes once the client has lost its cluster. */
	char foreign_reason[CHANNEL_REASON_MAX];
	/* Called under the lock when the cluster is lost. It must call
	 * channel_stop(). May be NULL. */
	void (*on_cluster_lost)(void *ctx, const char *reason);
	void *cluster_lost_ctx;
	struct endpoints endpoints;
	struct failover failover; /* only used if endpoints.guest is set */
	/* id of the other node that a guest is using */
	uint32_t host_id;
	struct balance balance;	  /* only used by a remote client or a guest */
	/* A thread dials nodes for `failover` or `balance`, without the
	 * lock. */
	bool is_searching;
	struct link link;
	int wake_fd; /* eventfd that wakes the pumping thread */
	bool pumping;
	pthread_cond_t room;

	/* The encoding of inflight.sending. */
	uint8_t head[WIRE_HEAD_BYTES_MAX];
	struct iovec parts[2];
	size_t sent_bytes;

	/* Why the last attempt to connect failed. */
	char connect_reason[CHANNEL_REASON_MAX];
	/* A remote client's export, as told at the last connection. */
	struct dial_export export;
	bool must_save;		   /* newly learned members must be saved */

	/* The log index in the node's last notice of orphans; 0 if none has
	 * come since the last one was taken. */
	_Atomic uint64_t orphans_index;
	/* The same for the last notice of a roll call. */
	_Atomic uint64_t roll_call;
	/* Set at each new connection. keep.c clears it, and asks for notices
	 * again. */
	_Atomic bool is_new;

	/* reports_load: this mount reports the load of its programs itself.
	 * load_until_raw_ns: the node wants these reports until this time; 0 if
	 * it wants none. */
	_Atomic bool reports_load;
	_Atomic int64_t load_until_raw_ns;

	/* Set by channel_buffers(); NULL if the program keeps no changes
	 * back. */
	void (*on_node_stops)(void *ctx);
	void *node_stops_ctx;
	/* The node has announced on this link that it will stop. */
	_Atomic bool node_stops;
	bool flushed;		 /* channel_flushed() was called after that */

	/* The thread that waits for a call without a time limit calls this
	 * periodically, without the lock. If it returns true, the call ends as
	 * at a deadline. May be NULL. */
	bool (*_Atomic gives_up)(const struct call *call);
};

RFS_MUST_USE enum rfs_err channel_init(struct channel *channel,
				       const struct endpoints *endpoints);
/* No call may be in flight. */
void channel_fini(struct channel *channel);

void call_init(struct call *call, DistributedFs__FileOp op);
void call_drop_reply(struct call *call);
void call_fini(struct call *call);

/* Tries each endpoint once, now. Returns CLOSED if none answers, and DENIED or
 * LIMIT if a remote client is refused. */
RFS_MUST_USE enum rfs_err channel_connect(struct channel *channel,
					  int64_t until_ns,
					  char reason[CHANNEL_REASON_MAX]);

/* Run a request that has no seq. Returns call->err. */
RFS_MUST_USE enum rfs_err channel_run(struct channel *channel,
				      struct call *call);

/* The steps of channel_run(), for core/exchange.h. The caller holds
 * channel->lock; the two functions that wait release it meanwhile.
 * channel_await_room() returns TIMEDOUT if there is no room before the
 * deadline. channel_await_end() does not wait for a call with `persists`, but
 * gives it up. */
RFS_MUST_USE enum rfs_err channel_await_room(struct channel *channel,
					     struct call *call);
void channel_send(struct channel *channel, const struct call *call);
void channel_await_end(struct channel *channel, struct call *call);

/* Calls inflight_stop(); the caller holds channel->lock. The calls that a
 * stopped client may not make fail with NOT_OWNER. */
void channel_stop(struct channel *channel, const char *reason);

/* The cluster and history of this client, for a request on another connection.
 */
struct belonging_mark channel_mark(struct channel *channel);

/* Call before the first request: binds the client to the cluster and history of
 * this mark. */
void channel_set_mark(struct channel *channel, struct belonging_mark mark);

/* Returns true if a node of another cluster has answered, and no node of the
 * client's own cluster has answered since. */
bool channel_doubts_cluster(struct channel *channel);

/* Returns true if the client has stopped because its cluster was replaced. A
 * client uses only one history of one cluster (M10). */
bool channel_has_lost_cluster(struct channel *channel);

/* Releases channel->lock, and lets another thread pump if that is needed
 * now. */
void channel_unlock(struct channel *channel);

/* Wait until the whole request is in the socket, or the call is done. For
 * callers that do something else before they wait for the answer. For a call
 * that persists, it waits about CHANNEL_ASK_NS at most. */
void channel_flush(struct channel *channel, struct call *call);

/* Wait about CHANNEL_ASK_NS for a call that persists. Returns false if the call
 * is still in flight. */
bool channel_try_end(struct channel *channel, struct call *call);

/* Several requests without a seq, for which one thread waits. */
#define CHANNEL_GROUP_MAX 8u
struct channel_group {
	struct call calls[CHANNEL_GROUP_MAX];
	/* A bit for each begun call. Only the waiting thread uses it. */
	unsigned int begun;
	pthread_cond_t changed;
	bool is_woken;
};

/* Begin the call with this index. It waits only for room. */
void channel_group_begin(struct channel *channel, struct channel_group *group,
			 unsigned int index);

/* Returns the index of a call that has ended, or -1 at until_ns or after
 * channel_group_wake(). At least one call must have begun. */
int channel_group_await(struct channel *channel, struct channel_group *group,
			int64_t until_ns);
void channel_group_wake(struct channel *channel, struct channel_group *group);

/* End all calls now, and free their replies. */
void channel_group_cancel(struct channel *channel, struct channel_group *group);

/* Declares that the program keeps changes back. A node that is about to stop
 * then waits for channel_flushed(), for a limited time. on_node_stops() is
 * called under the channel's lock, by the thread that pumps. */
void channel_buffers(struct channel *channel, void (*on_node_stops)(void *ctx),
		     void *ctx);

/* Declares that no changes are kept back any more; the next request tells the
 * node. Returns false if this node does not wait for that. */
bool channel_flushed(struct channel *channel);

/* Gives a remote client further hosts to dial. */
void channel_set_hosts(struct channel *channel,
		       const struct known_hosts *hosts);

/* A node knows a local client by the process that connected. So after fork(2),
 * this makes the next call connect again, to the same node. */
void channel_after_fork(struct channel *channel);

/* Use another endpoint from now on, unless something is in flight. */
void channel_prefer(struct channel *channel, size_t endpoint_index);

/* Pumps for calls in flight that no thread waits for, such as write-behind.
 * Returns after at most timeout_ns, and sooner if another thread pumps. */
void channel_turn(struct channel *channel, int64_t timeout_ns);

/* As change_await_stream(). The caller must not hold the lock. */
void channel_await_stream(struct channel *channel, uint64_t ino);

#endif
