/* A client's connection to a node, shared by all its threads. The channel does
 * the I/O for the calls (requests) that core/inflight.h keeps track of.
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
/* How often a wait without a time limit calls channel->gives_up(), to learn
 * whether it should end. */
#define CHANNEL_ASK_NS INT64_C(250000000)

RFS_MUST_USE enum rfs_err channel_init(struct channel *channel,
				       const struct endpoints *endpoints);
/* Closes the connection, and frees the channel's resources. No caller may still
 * have a call in flight. */
void channel_fini(struct channel *channel);

void call_init(struct call *call, DistributedFs__FileOp op);
void call_drop_reply(struct call *call);
void call_fini(struct call *call);

/* Tries each endpoint once, now. Returns CLOSED if none answers, and DENIED or
 * LIMIT if a remote client is refused. */
RFS_MUST_USE enum rfs_err channel_connect(struct channel *channel,
					  int64_t until_ns,
					  char reason[CHANNEL_REASON_MAX]);

/* Sends a request that needs no sequence number of a session, such as a read,
 * and waits for its answer. Returns call->err. */
RFS_MUST_USE enum rfs_err channel_run(struct channel *channel,
				      struct call *call);

/* The steps of channel_run(), for the state machine of core/exchange.h. The
 * caller holds channel->lock; the two functions that wait release it meanwhile.
 *
 * channel_await_room() waits until another call may be in flight, and returns
 * TIMEDOUT at the deadline. channel_await_end() waits until the call has ended.
 * If call->persists is set, the call would not end at its deadline, so
 * channel_await_end() gives that call up without waiting.
 */
RFS_MUST_USE enum rfs_err channel_await_room(struct channel *channel,
					     struct call *call);
void channel_send(struct channel *channel, const struct call *call);
void channel_await_end(struct channel *channel, struct call *call);

/* Stops the client: from now on its calls fail with NOT_OWNER, except those for
 * the status and those that end a session (inflight_stop()). The caller holds
 * channel->lock. */
void channel_stop(struct channel *channel, const char *reason);

/* Returns the id of this client's cluster and the latest log entry that it has
 * seen. A request on another connection names them, so that no other cluster
 * serves it. */
struct belonging_mark channel_mark(struct channel *channel);

/* Binds the client to the cluster, and to the log history, that `mark`
 * identifies. Call it before the first request. */
void channel_set_mark(struct channel *channel, struct belonging_mark mark);

/* Returns true if a node of another cluster has answered, and no node of the
 * client's own cluster has answered since. */
bool channel_doubts_cluster(struct channel *channel);

/* Returns true if the client has stopped because its cluster was replaced. A
 * client uses only one history of one cluster (M10). */
bool channel_has_lost_cluster(struct channel *channel);

/* Releases channel->lock. The channel has no I/O thread; one of the threads
 * that wait for an answer does the I/O for all. If none does so now, this
 * function wakes one. */
void channel_unlock(struct channel *channel);

/* Waits until the whole request is in the socket, or the call is done. It is
 * for callers that do something else before they wait for the answer. If
 * call->persists is set, it waits about CHANNEL_ASK_NS at most. */
void channel_flush(struct channel *channel, struct call *call);

/* Waits about CHANNEL_ASK_NS for the end of a call that outlasts its deadline
 * (call->persists). Returns false if the call is still in flight. */
bool channel_try_end(struct channel *channel, struct call *call);

/* A group is several concurrent requests for which one thread waits. They must
 * not need sequence numbers, as changes do. */
#define CHANNEL_GROUP_MAX 10u
struct channel_group {
	struct call calls[CHANNEL_GROUP_MAX];
	/* A bit for each begun call. Only the waiting thread uses it. */
	unsigned int begun;
	pthread_cond_t changed;
	bool is_woken;
};

/* Starts group->calls[index]. It waits only if too many calls are in flight,
 * and not for the answer. */
void channel_group_begin(struct channel *channel, struct channel_group *group,
			 unsigned int index);

/* Returns the index of a call that has ended, or -1 at until_ns or after
 * channel_group_wake(). At least one call must have begun. */
int channel_group_await(struct channel *channel, struct channel_group *group,
			int64_t until_ns);
void channel_group_wake(struct channel *channel, struct channel_group *group);

/* End all calls now, and free their replies. */
void channel_group_cancel(struct channel *channel, struct channel_group *group);

/* Declares that the program buffers changes before it sends them. A node that
 * is about to stop then waits a limited time for channel_flushed(). When the
 * node announces its stop, on_node_stops() is called. That call comes from the
 * thread that does the channel's I/O, with the channel's lock held. */
void channel_buffers(struct channel *channel, void (*on_node_stops)(void *ctx),
		     void *ctx);

/* Declares that the program has sent all its buffered changes; the next request
 * tells the node. Returns true if the node has announced that it will stop, and
 * so waits for this news. */
bool channel_flushed(struct channel *channel);

/* Gives a remote client further hosts to dial. */
void channel_set_hosts(struct channel *channel,
		       const struct known_hosts *hosts);

/* A node knows a local client by the process that connected. So after fork(2),
 * this makes the next call connect again, to the same node. */
void channel_after_fork(struct channel *channel);

/* Switches to the endpoint with this index, unless a call is in flight. */
void channel_prefer(struct channel *channel, size_t endpoint_index);

/* Does the channel's I/O for calls in flight that no thread waits for, such as
 * write-behind. Returns after at most timeout_ns, and sooner if another thread
 * does that I/O. */
void channel_turn(struct channel *channel, int64_t timeout_ns);

/* A node may delay writes, to commit many together. This function tells the
 * node that a program now waits for this file's writes, so that the node
 * commits them at once. The caller must not hold channel->lock. */
void channel_await_stream(struct channel *channel, uint64_t ino);

#endif
