/* The link to a node, and the threads that move the calls of core/inflight.h.
 *
 * The channel has no thread of its own. One of the threads that wait for an
 * answer *pumps*: it connects, sends, receives, hands out answers and ends
 * overdue calls. The other threads sleep. When its own answer arrives, the
 * pumping thread passes that role on. So a single caller needs no thread
 * switch, and many callers share one socket.
 *
 * channel.c shows the path of a request. channel_state.h has struct channel.
 */
#ifndef RAFTFS_CLIENT_LIB_CHANNEL_H
#define RAFTFS_CLIENT_LIB_CHANNEL_H

#include "client/lib/channel_state.h"

/* The time limit, and the deadline, of a call that waits for ever. */
#define CHANNEL_NO_LIMIT INT64_MAX
/* How often such a wait asks gives_up() whether it should end. */
#define CHANNEL_ASK_NS INT64_C(250000000)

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
 * deadline. A call with `persists` outlasts its deadline, so
 * channel_await_end() does not wait for such a call, but gives it up. */
RFS_MUST_USE enum rfs_err channel_await_room(struct channel *channel,
					     struct call *call);
void channel_send(struct channel *channel, const struct call *call);
void channel_await_end(struct channel *channel, struct call *call);

/* Stops the client, as inflight_stop() describes. The calls that a stopped
 * client may not make fail with NOT_OWNER. The caller holds channel->lock. */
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

/* Declares that a program now waits for the writes of this file, so that the
 * node no longer holds them back. The caller must not hold the lock. */
void channel_await_stream(struct channel *channel, uint64_t ino);

#endif
