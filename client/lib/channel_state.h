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
	/* For messages: why a node was found to belong to another cluster or
	 * log history. The text no longer changes once the client has concluded
	 * that its own cluster was replaced. */
	char foreign_reason[CHANNEL_REASON_MAX];
	/* Called under the lock when the client finds that its cluster was
	 * replaced by another. It must call channel_stop(). May be NULL. */
	void (*on_cluster_lost)(void *ctx, const char *reason);
	void *cluster_lost_ctx;
	/* A node has proved that its release is new enough (node_release.h). */
	_Atomic bool has_checked_release;
	struct endpoints endpoints;
	/* Decides when a client on a node switches to another node. Only used
	 * if endpoints.guest is set. */
	struct failover failover;
	/* While a client on a node has failed over, the id of the other node
	 * that it uses. */
	uint32_t host_id;
	/* Decides when to move to a better node. Only used by a client that can
	 * connect over the network. */
	struct balance balance;
	/* True while a thread looks for another node, for `failover` or
	 * `balance`. That thread does not hold the lock meanwhile. */
	bool is_searching;
	struct link link;
	int wake_fd; /* eventfd that wakes the thread that does the I/O */
	/* True while one of the waiting threads does the I/O for all calls
	 * ("pumps", see channel.h). */
	bool pumping;
	/* Signalled when a call ends, for threads that wait because too many
	 * calls are in flight. */
	pthread_cond_t room;

	/* The encoded request that is being sent (inflight.sending), and how
	 * many of its bytes are in the socket. */
	uint8_t head[WIRE_HEAD_BYTES_MAX];
	struct iovec parts[2];
	size_t sent_bytes;

	/* Why the last attempt to connect failed. */
	char connect_reason[CHANNEL_REASON_MAX];
	/* A remote client's rights, as the node told them at the last
	 * connection. */
	struct dial_export export;
	bool must_save; /* a new list of members must be written to disk */

	/* The log index in the node's last notice that files have lost their
	 * last name. The code that handles the notice resets this field to 0.
	 */
	_Atomic uint64_t orphans_index;
	/* The log index in the node's last notice that asks this client to
	 * report its locked and open files. The code that handles the notice
	 * resets this field to 0. */
	_Atomic uint64_t roll_call;
	/* Set at each new connection. keep.c clears it, and asks the node again
	 * to send notices. */
	_Atomic bool is_new;

	/* reports_load is true if this client is a mount that tells the node
	 * how much I/O each of its programs does. The node wants these reports
	 * until load_until_raw_ns, which is 0 if it wants none. */
	_Atomic bool reports_load;
	_Atomic int64_t load_until_raw_ns;

	/* Tells the program that its node will stop. Set by channel_buffers();
	 * NULL if the program buffers no changes. */
	void (*on_node_stops)(void *ctx);
	void *node_stops_ctx;
	/* The node has announced on this link that it will stop. */
	_Atomic bool node_stops;
	bool flushed; /* channel_flushed() was called after node_stops */

	/* The client makes the requests of other users (open_for_callers()).
	 * Set before any call. */
	bool serves_callers;

	/* Decides whether a call without a time limit should end. The waiting
	 * thread calls it periodically, without the lock. If it returns true,
	 * the call ends as at a deadline. May be NULL. */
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

/* If no thread does the channel's I/O, wakes a sleeping thread, which then
 * takes over that job. */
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

/* Updates the known members from a list that the connected node has sent. */
void channel_learn_members(struct channel *channel, const uint8_t *data,
			   size_t bytes);

/* Releases channel->lock, and then writes a newly learned list of members to
 * disk. In this order, no other thread waits for the disk. */
void channel_unlock_and_save(struct channel *channel);

/* Closes the link. The unanswered calls will be sent again on the next link,
 * and each of them may already have taken effect. */
void channel_drop_link(struct channel *channel, int64_t now_ns);

/* Tries each unix socket once. Returns CLOSED if no node listens. */
RFS_MUST_USE enum rfs_err channel_connect_local(struct channel *channel,
						int64_t now_ns);

/* For a client that has failed over to another node: checks the node on its own
 * host, and reconnects to it if core/failover.h says so. Never blocks. */
void channel_return_home(struct channel *channel, int64_t now_ns);

/* Dials all nodes for a remote client that has no link, and releases the lock
 * meanwhile. Returns OK if the channel has a link afterwards. After an error of
 * dial_nodes(), *dial has the reason, and tells which clusters have answered.
 */
RFS_MUST_USE enum rfs_err channel_dial(struct channel *channel,
				       struct dial *dial, int64_t now_ns,
				       int64_t until_ns);

/* Fills in the input fields of *dial that are the same for every attempt to
 * connect to the nodes. The attempt may take limit_ns. */
void channel_plan_dial(const struct channel *channel, struct dial *dial,
		       int64_t now_ns, int64_t limit_ns);

/* Looks for another node, while the channel keeps its present link. *dial must
 * come from channel_plan_dial(). The lock is released during the search.
 *
 * A client that runs on a node skips that node. Set is_at_host if the client
 * has failed over, to skip the node that it uses now as well. Afterwards the
 * caller must call channel_move(), or free dial->link.
 */
RFS_MUST_USE enum rfs_err channel_search(struct channel *channel,
					 struct dial *dial, bool is_at_host);

/* Switches to the link that channel_search() has found. Returns false, and does
 * not switch, if a remote client has meanwhile learned that the new node is no
 * member. For a client that runs on a node it always succeeds. */
bool channel_move(struct channel *channel, const struct dial *dial,
		  int64_t now_ns);

/* --- channel_balance.c --- */

/* A node's notice may invite the client to move to a node with less load. This
 * function handles that part of the notice, and returns true if the client
 * accepts. The caller must then ask the present node to commit and answer any
 * writes that it is delaying. */
bool channel_take_balance_notice(struct channel *channel,
				 const DistributedFs__FileReply *notice);

/* Wakes the sleeping threads that should now search for a node with less load,
 * so that they call channel_balance(). */
void channel_wake_searcher(struct channel *channel, int64_t now_ns);

/* Move to another node if a search is due. channel_balance() looks for a node
 * with less load, and channel_leave_witness() for a node that keeps file data.
 * The thread that waits for `call` calls both. They return true if they have
 * searched, which releases the lock for a while. */
bool channel_balance(struct channel *channel, const struct call *call);
bool channel_leave_witness(struct channel *channel, const struct call *call);

#endif
