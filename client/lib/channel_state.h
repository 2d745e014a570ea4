/* The state of a channel (channel.h), and the functions that only the channel's
 * own files call. The caller of each function holds channel->lock. All times
 * are of the raw clock. */
#ifndef RAFTFS_CLIENT_LIB_CHANNEL_STATE_H
#define RAFTFS_CLIENT_LIB_CHANNEL_STATE_H

#include <pthread.h>
#include <sys/eventfd.h>

#include "client/lib/core/failover.h"
#include "client/lib/dial.h"
#include "client/lib/endpoints.h"
#include "client/lib/wire.h"

#define CHANNEL_REASON_MAX CALL_REASON_MAX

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
	/* The id of the other node that a guest is using. */
	uint32_t host_id;
	struct balance balance; /* only used by a remote client or a guest */
	/* A thread dials nodes for `failover` or `balance`, without the
	 * lock. */
	bool is_searching;
	struct link link;
	int wake_fd;  /* eventfd that wakes the pumping thread */
	bool pumping; /* a thread has the role of pumping (channel.h) */
	/* Signalled when a call ends, so that another call may find room. */
	pthread_cond_t room;

	/* The encoding of inflight.sending, and how much of it is sent. */
	uint8_t head[WIRE_HEAD_BYTES_MAX];
	struct iovec parts[2];
	size_t sent_bytes;

	/* Why the last attempt to connect failed. */
	char connect_reason[CHANNEL_REASON_MAX];
	/* A remote client's export, as told at the last connection. */
	struct dial_export export;
	bool must_save; /* newly learned members must be saved */

	/* The log index in the node's last notice of orphans; 0 if none has
	 * come since the last one was taken. */
	_Atomic uint64_t orphans_index;
	/* The log index in the node's last notice of a roll call; 0 if none has
	 * come since the last one was taken. */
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
	bool flushed; /* channel_flushed() was called after node_stops */

	/* The thread that waits for a call without a time limit calls this
	 * periodically, without the lock. If it returns true, the call ends as
	 * at a deadline. May be NULL. */
	bool (*_Atomic gives_up)(const struct call *call);
};

/* --- waking other threads --- */

static inline void channel_wake_pump(struct channel *channel)
{
	(void)eventfd_write(channel->wake_fd, 1);
}

static inline void channel_wake_waiter(const struct call *call)
{
	if (call->waiter != NULL)
		pthread_cond_signal(call->waiter);
}

/* If no thread pumps, wakes a sleeping thread, which then takes that role. */
static inline void channel_pass_pump_on(struct channel *channel)
{
	const struct call *call;

	if (channel->pumping)
		return;
	DL_FOREACH (channel->inflight.calls, call)
		if (call->waiter != NULL) {
			channel_wake_waiter(call);
			return;
		}
	pthread_cond_broadcast(&channel->room);
}

/* --- channel_nodes.c --- */

/* Takes the list of members that the node in use has sent. */
void channel_learn_members(struct channel *channel, const uint8_t *data,
			   size_t bytes);

/* Releases the lock, and then saves newly learned members. So no other thread
 * waits for this host's disk. */
void channel_unlock_and_save(struct channel *channel);

/* Closes the link. The unanswered calls will be sent again on the next link,
 * and each of them may already have taken effect. */
void channel_drop_link(struct channel *channel, int64_t now_ns);

/* Tries each unix socket once. Returns CLOSED if no node listens. */
RFS_MUST_USE enum rfs_err channel_connect_local(struct channel *channel,
						int64_t now_ns);

/* Checks a guest's own node, and returns to that node if core/failover.h says
 * so. It never blocks. */
void channel_return_home(struct channel *channel, int64_t now_ns);

/* Dials all nodes for a remote client that has no link, and releases the lock
 * meanwhile. Returns OK if the channel has a link afterwards. After an error of
 * dial_nodes(), *dial has the reason, and tells which clusters have answered.
 */
RFS_MUST_USE enum rfs_err channel_dial(struct channel *channel,
				       struct dial *dial, int64_t now_ns,
				       int64_t until_ns);

/* Fills in the inputs that all dials share. The dial may take limit_ns. */
void channel_plan_dial(const struct channel *channel, struct dial *dial,
		       int64_t now_ns, int64_t limit_ns);

/* Runs a planned dial to find another node, and releases the lock meanwhile.
 * The channel keeps its present link. A guest never finds its own node, and
 * with is_at_host also not the other node that it is using. Afterwards the
 * caller calls channel_move(), or frees dial->link. */
RFS_MUST_USE enum rfs_err channel_search(struct channel *channel,
					 struct dial *dial, bool is_at_host);

/* Changes to the link that channel_search() has found. Returns false, and takes
 * no link, if a remote client has meanwhile learned that the node is no member.
 * For a guest it always succeeds. */
bool channel_move(struct channel *channel, const struct dial *dial,
		  int64_t now_ns);

/* --- channel_balance.c --- */

/* Takes what a notice says about load. Returns true if the client accepts an
 * invitation to another node. The caller must then ask the present node to
 * answer the writes that were sent. */
bool channel_take_balance_notice(struct channel *channel,
				 const DistributedFs__FileReply *notice);

/* Wakes the sleeping threads for which channel_balance() would search now. */
void channel_wake_searcher(struct channel *channel, int64_t now_ns);

/* The thread that waits for `call` calls these two functions. If a search is
 * due, they search for a node with less load, or for a data node, and move
 * there. They return true if they have searched, which releases the lock. */
bool channel_balance(struct channel *channel, const struct call *call);
bool channel_leave_witness(struct channel *channel, const struct call *call);

#endif
