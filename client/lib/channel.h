/* The link to a node, and the threads that move the calls of core/inflight.h.
 *
 * There is no thread of its own. Of the threads that wait for an answer one
 * pumps (connects, sends, receives, hands out answers, ends overdue calls)
 * while the others sleep; when its own answer is there it passes the role on.
 * So a single caller pays no thread switch, and many share one socket.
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
/* The pause between two questions whether such a wait is still wanted. */
#define CHANNEL_ASK_NS INT64_C(250000000)

struct channel {
	pthread_mutex_t lock; /* everything below */
	struct inflight inflight;
	struct belonging belonging;
	/* Why a node was foreign; fixed once the cluster is lost. */
	char foreign_reason[CHANNEL_REASON_MAX];
	/* Called under the lock when the cluster is lost. It must call
	 * channel_stop(). May be NULL. */
	void (*on_cluster_lost)(void *ctx, const char *reason);
	void *cluster_lost_ctx;
	struct endpoints endpoints;
	struct failover failover; /* with endpoints.guest */
	uint32_t host_id;	  /* the node that a guest uses while away */
	struct balance balance;	  /* of a remote client, or a guest */
	bool is_searching; /* a thread dials for one of these, without the lock
			    */
	struct link link;
	int wake_fd; /* eventfd: look again */
	bool pumping;
	pthread_cond_t room;

	/* The encoding of inflight.sending. */
	uint8_t head[WIRE_HEAD_BYTES_MAX];
	struct iovec parts[2];
	size_t sent_bytes;

	char connect_reason[CHANNEL_REASON_MAX]; /* of the last failure */
	struct dial_export export; /* remote: as of the last connection */
	bool must_save;		   /* members were learned */

	/* The node's last notice of orphans; 0: none since somebody took it. */
	_Atomic uint64_t orphans_index;
	_Atomic uint64_t roll_call; /* likewise */
	/* Set with each connection, for keep.c. */
	_Atomic bool is_new;

	/* As in FileRequest; and until when the node wants reports, or 0. */
	_Atomic bool reports_load;
	_Atomic int64_t load_until_raw_ns;

	/* As channel_buffers() has set them; NULL: the program sends at once.
	 */
	void (*on_node_stops)(void *ctx);
	void *node_stops_ctx;
	_Atomic bool node_stops; /* it has said so on this link */
	bool flushed;		 /* since then */

	/* Asked by the thread that waits for a call without a limit, and not
	 * under the lock. True ends the call as its deadline would. May be
	 * NULL. */
	bool (*_Atomic gives_up)(const struct call *call);
};

RFS_MUST_USE enum rfs_err channel_init(struct channel *channel,
				       const struct endpoints *endpoints);
/* No call may be in flight. */
void channel_fini(struct channel *channel);

void call_init(struct call *call, DistributedFs__FileOp op);
void call_drop_reply(struct call *call);
void call_fini(struct call *call);

/* Try each endpoint once, now. CLOSED: none answers; DENIED, LIMIT: a remote
 * client is refused. */
RFS_MUST_USE enum rfs_err channel_connect(struct channel *channel,
					  int64_t until_ns,
					  char reason[CHANNEL_REASON_MAX]);

/* Run a request that has no seq. Returns call->err. */
RFS_MUST_USE enum rfs_err channel_run(struct channel *channel,
				      struct call *call);

/* The parts of that, for core/exchange.h. They need channel->lock, and the two
 * that wait give it up meanwhile. TIMEDOUT: no room until the deadline. A call
 * that persists is not waited for, but given up. */
RFS_MUST_USE enum rfs_err channel_await_room(struct channel *channel,
					     struct call *call);
void channel_send(struct channel *channel, const struct call *call);
void channel_await_end(struct channel *channel, struct call *call);

/* Under channel->lock: inflight_stop(). Barred calls fail with NOT_OWNER. */
void channel_stop(struct channel *channel, const char *reason);

/* The cluster and history of this client, for a request on another connection.
 */
struct belonging_mark channel_mark(struct channel *channel);

/* Before the first call: the client belongs where this mark says. */
void channel_set_mark(struct channel *channel, struct belonging_mark mark);

/* Has a node of another cluster answered, and none of its own since? */
bool channel_doubts_cluster(struct channel *channel);

/* Has the client stopped, because its cluster was replaced (M10)? */
bool channel_has_lost_cluster(struct channel *channel);

/* Give up the lock after these: another thread may have to pump now. */
void channel_unlock(struct channel *channel);

/* Wait until the whole request is in the socket, or it is done. For callers
 * that do something else before they wait for the answer. For a call that
 * persists, it waits about CHANNEL_ASK_NS at most. */
void channel_flush(struct channel *channel, struct call *call);

/* Wait about CHANNEL_ASK_NS for a call that persists. False: it is still in
 * flight. */
bool channel_try_end(struct channel *channel, struct call *call);

/* Several requests without a seq, for which one thread waits. */
#define CHANNEL_GROUP_MAX 8u
struct channel_group {
	struct call calls[CHANNEL_GROUP_MAX];
	unsigned int begun; /* a bit for each call; only that thread uses it */
	pthread_cond_t changed;
	bool is_woken;
};

/* Begin the call with this index. It waits only for room. */
void channel_group_begin(struct channel *channel, struct channel_group *group,
			 unsigned int index);

/* Returns the index of a call that has ended; -1 at that time, or after a wake.
 * One must have begun. */
int channel_group_await(struct channel *channel, struct channel_group *group,
			int64_t until_ns);
void channel_group_wake(struct channel *channel, struct channel_group *group);

/* End all calls now, and free their replies. */
void channel_group_cancel(struct channel *channel, struct channel_group *group);

/* The program keeps changes back. A node that is about to stop
 * then waits for channel_flushed(), for a limited time. on_node_stops() is
 * called under the channel's lock, by the thread that pumps. */
void channel_buffers(struct channel *channel, void (*on_node_stops)(void *ctx),
		     void *ctx);

/* Nothing is kept back any more; the next request tells the node. False: this
 * node does not wait for that. */
bool channel_flushed(struct channel *channel);

/* A remote client also dials these from now on. */
void channel_set_hosts(struct channel *channel,
		       const struct known_hosts *hosts);

/* A node knows a local client by the process that connected. So the next call
 * connects anew, to the same node. */
void channel_after_fork(struct channel *channel);

/* Use another endpoint from now on, unless something is in flight. */
void channel_prefer(struct channel *channel, size_t endpoint_index);

/* Move what is in flight though nobody waits for it (writes behind). Returns
 * after at most timeout_ns, sooner when another thread pumps. */
void channel_turn(struct channel *channel, int64_t timeout_ns);

/* As change_await_stream(). Without the lock. */
void channel_await_stream(struct channel *channel, uint64_t ino);

#endif
