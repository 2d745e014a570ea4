/* Decides when a remote client moves to a node with fewer readers (rule F45).
 *
 * A client begins at the leader. A client that reads much is a *stream*. Its
 * node tells it how many older streams that node serves
 * (storaged/core/streams.h). The client then searches for a healthy, near node
 * that has fewer streams than that. So the oldest stream stays, and each move
 * makes the load more even. If reads are much slower after a move, the client
 * leaves the new node and avoids it for a while.
 *
 * The leader may also invite a writing client to a follower (F46). The client
 * delays further large writes until the sent ones are answered, so that none is
 * sent twice. It then moves if that follower is healthy, is near, and has no
 * readers.
 *
 * A witness, a node that keeps little file data, is never chosen for its low
 * load. A client that had to connect to a witness, also by failover, searches
 * for a healthy data node, with growing pauses.
 *
 * This file does no I/O; client/lib/channel_balance.c runs the searches. Times
 * are of CLOCK_MONOTONIC_RAW.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_BALANCE_H
#define RAFTFS_CLIENT_LIB_CORE_BALANCE_H

#include "client/lib/core/inflight.h"
#include "common/units.h"

/* Time limit of one search for a better node. */
#define BALANCE_SEARCH_NS NS_PER_SEC

/* A measured read speed: the bytes of recent large reads, and the time during
 * which at least one of them was in flight. */
struct balance_rate {
	int64_t bytes;
	int64_t waited_ns;
};

/* The state from which a client decides when to move to a less loaded node. It
 * starts zeroed. */
struct balance {
	uint32_t older_count;
	int64_t told_ns;
	int64_t search_ns; /* the earliest time of the next search */
	int64_t pause_ns;
	int64_t read_ns; /* the end of the last large read */
	struct balance_rate rate;
	/* The read speed before the last move to another node. It is kept until
	 * it has been compared with the speed after the move. */
	struct balance_rate rate_before;
	size_t invited_node;
	/* Until this time, the client ignores further invitations of the leader
	 * to move to another node. */
	int64_t invitation_ns;
	int64_t shunned_until_ns[INFLIGHT_NODES_MAX];
	/* While the client is connected to a witness (a node with little file
	 * data): the earliest time of the next search for a data node. */
	int64_t data_search_ns;
	int64_t data_pause_ns;
};

/* The load and the distance of one node as this client sees them: of its
 * present node, or of one to which it could move. */
struct balance_place {
	/* The number of clients that read much from that node, and that began
	 * to do so before this client did. */
	uint32_t older_count;
	int64_t min_rtt_ns;
	int64_t rtt_ns; /* round trip, including the present queues */
};

void balance_told(struct balance *balance, uint32_t older_count,
		  int64_t now_ns);
bool balance_is_search_due(const struct balance *balance,
			   const struct inflight *inflight, int64_t now_ns);
bool balance_shuns(const struct balance *balance, size_t node, int64_t now_ns);

/* Call when the leader has invited the client to move to `node`. Returns true
 * if the client accepts. It then sends no further large writes, so that the
 * move causes none to be sent twice. The caller asks the present node to answer
 * the writes that were already sent. After the caller has tried the new node,
 * it lets large writes be sent again. */
bool balance_invited(struct balance *balance, struct inflight *inflight,
		     size_t node, int64_t now_ns);
/* Returns true if the thread that waits for this call should now try the node
 * to which the leader has invited the client. */
bool balance_is_move_due(const struct inflight *inflight,
			 const struct call *call, int64_t now_ns);

/* Chooses a node to move to. `offers` has the load and distance of the
 * candidates. Returns the index of the best one, or `count` if none is better
 * than the present node `here`. */
size_t balance_choose(const struct balance_place *here,
		      const struct balance_place *offers, size_t count);

/* Records that a search for a better node has ended. If the client has moved,
 * call it after balance_link_lost(). */
void balance_searched(struct balance *balance, bool has_moved, int64_t now_ns);
void balance_link_lost(struct balance *balance);

/* Schedules the next search for a data node. Call it when the client has a new
 * link, or when such a search has failed; each failure lengthens the pause. */
void balance_defer_data_search(struct balance *balance, bool is_new_link,
			       int64_t now_ns);
/* Returns true if the client should now search for a node that keeps file data.
 * Call it while the client is connected to a witness, a node that keeps little.
 * The thread that waits for `call` runs the search, so the result is false if
 * that call's deadline is too near. */
bool balance_is_data_search_due(const struct balance *balance,
				const struct call *call, int64_t now_ns);

/* Records a read that began at begun_ns and has now returned `bytes` bytes. */
void balance_read(struct balance *balance, size_t bytes, int64_t begun_ns,
		  int64_t now_ns);

/* Compares the read speed before and after the client's move to `node`. Returns
 * true if reads have become much slower; the caller then leaves that node. Each
 * move is judged only once. */
bool balance_judge_move(struct balance *balance, size_t node, int64_t now_ns);

#endif
