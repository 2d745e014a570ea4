/* Decides when a remote client moves to a node with fewer readers (rule F45).
 *
 * A client begins at the leader. A client that reads much is a *stream*, and
 * its node tells it how many older streams that node serves
 * (storaged/core/streams.h). The client then searches for a node that is well,
 * is near, and has fewer streams than that. So the oldest stream stays, and
 * each move makes the load more even. If reads are much slower after a move,
 * the client leaves that node again and shuns it for a while.
 *
 * The leader may also invite a writer to a follower (F46). The client holds
 * back further large writes until those that it has sent are answered, so that
 * none is sent twice, and then moves if that node is well, is near, and has no
 * readers.
 *
 * No client moves to a witness for its load. A client that had to take a
 * witness, also as a guest, searches for a data node that is well, with growing
 * pauses.
 *
 * The host (client/lib/channel_balance.c) searches. Times are of the raw clock.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_BALANCE_H
#define RAFTFS_CLIENT_LIB_CORE_BALANCE_H

#include "client/lib/core/inflight.h"
#include "common/units.h"

#define BALANCE_SEARCH_NS NS_PER_SEC /* the time limit of a search */

/* The bytes of recent large reads, and the time during which at least one of
 * them was in flight. */
struct balance_rate {
	int64_t bytes;
	int64_t waited_ns;
};

/* Zero at first. */
struct balance {
	uint32_t older_count;
	int64_t told_ns;
	int64_t search_ns; /* the earliest time of the next search */
	int64_t pause_ns;
	int64_t read_ns; /* the end of the last large read */
	struct balance_rate rate;
	/* The rate before the last move, until that move has been judged. */
	struct balance_rate rate_before;
	size_t invited_node;
	/* Further invitations are ignored until this time. */
	int64_t invitation_ns;
	int64_t shunned_until_ns[INFLIGHT_NODES_MAX];
	/* At a witness: the earliest time of the next search for a data
	 * node. */
	int64_t data_search_ns;
	int64_t data_pause_ns;
};

/* The client's place at its node, or the one that another node offers. */
struct balance_place {
	/* streams there that are older than this client's */
	uint32_t older_count;
	int64_t min_rtt_ns;
	int64_t rtt_ns; /* round trip, including the present queues */
};

void balance_told(struct balance *balance, uint32_t older_count,
		  int64_t now_ns);
bool balance_is_search_due(const struct balance *balance,
			   const struct inflight *inflight, int64_t now_ns);
bool balance_shuns(const struct balance *balance, size_t node, int64_t now_ns);

/* The leader has invited the client to `node`. Returns true if large writes are
 * now held back. The host then asks its present node to answer the writes that
 * were sent, and ends the hold after its search. */
bool balance_invited(struct balance *balance, struct inflight *inflight,
		     size_t node, int64_t now_ns);
/* Returns true if the thread of this call should now try the invited node. */
bool balance_is_move_due(const struct inflight *inflight,
			 const struct call *call, int64_t now_ns);

/* Returns the index of the best offer, or `count` if none is better than
 * `here`. */
size_t balance_choose(const struct balance_place *here,
		      const struct balance_place *offers, size_t count);

/* A search has ended. For a move, call it after balance_link_lost(). */
void balance_searched(struct balance *balance, bool has_moved, int64_t now_ns);
void balance_link_lost(struct balance *balance);

/* The client has a new link, or its search for a data node has failed. */
void balance_defer_data_search(struct balance *balance, bool is_new_link,
			       int64_t now_ns);
/* Returns true if a client at a witness should search for a data node now, and
 * the thread of this call has time for it. */
bool balance_is_data_search_due(const struct balance *balance,
				const struct call *call, int64_t now_ns);

/* Records a read that began at begun_ns and has now returned `bytes` bytes. */
void balance_read(struct balance *balance, size_t bytes, int64_t begun_ns,
		  int64_t now_ns);

/* Returns true, once, if the move to this node has made reads much slower. The
 * host then leaves that node. */
bool balance_judge_move(struct balance *balance, size_t node, int64_t now_ns);

#endif
