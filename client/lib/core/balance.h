/* Decides when a remote client moves to a node with fewer readers (rule F45).
 *
 * A client begins at the leader. While it reads much, its node tells it how
 * many older streams it has (storaged/core/streams.h). The client then searches
 * for a node that is well, is near, and has fewer streams than that. So the
 * oldest stream stays, and each move makes the load more even. If reads are
 * much slower after a move, the client leaves that node again and shuns it for
 * a while.
 *
 * The leader may also invite a writer to a follower (F46). The client holds
 * further large writes until those that it has sent are answered, and then
 * moves if that node is well, is near, and has no readers.
 *
 * No client moves to a witness for its load. A client that had to take one,
 * also as a guest, searches for a data node that is well, with growing pauses.
 *
 * The host (client/lib/channel.c) searches. Times are of the raw clock.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_BALANCE_H
#define RAFTFS_CLIENT_LIB_CORE_BALANCE_H

#include "client/lib/core/inflight.h"
#include "common/units.h"

#define BALANCE_SEARCH_NS NS_PER_SEC /* the time limit of a search */

/* The bytes of recent large reads, and the time in which any was awaited. */
struct balance_rate {
	int64_t bytes;
	int64_t waited_ns;
};

/* Zero at first. */
struct balance {
	uint32_t older_count;
	int64_t told_ns;
	int64_t search_ns; /* not before */
	int64_t pause_ns;
	int64_t read_ns; /* the end of the last large read */
	struct balance_rate rate;
	struct balance_rate rate_before; /* of a move that is not judged yet */
	size_t invited_node;
	int64_t invitation_ns; /* no other is followed before */
	int64_t shunned_until_ns[INFLIGHT_NODES_MAX];
	int64_t data_search_ns; /* at a witness: not before */
	int64_t data_pause_ns;
};

/* The client's place at its node, or the one that another node offers. */
struct balance_place {
	uint32_t older_count; /* of streams */
	int64_t min_rtt_ns;
	int64_t rtt_ns; /* with the present queues */
};

void balance_told(struct balance *balance, uint32_t older_count,
		  int64_t now_ns);
bool balance_is_search_due(const struct balance *balance,
			   const struct inflight *inflight, int64_t now_ns);
bool balance_shuns(const struct balance *balance, size_t node, int64_t now_ns);

/* True: large writes are now held. The host asks the node for its answers to
 * the others, and ends the hold after its search. */
bool balance_invited(struct balance *balance, struct inflight *inflight,
		     size_t node, int64_t now_ns);
/* True: the thread of this call should now try the invited node. */
bool balance_is_move_due(const struct inflight *inflight,
			 const struct call *call, int64_t now_ns);

/* The index of the best offer; `count` if none is better than `here`. */
size_t balance_choose(const struct balance_place *here,
		      const struct balance_place *offers, size_t count);

/* A search has ended. For a move, call it after balance_link_lost(). */
void balance_searched(struct balance *balance, bool has_moved, int64_t now_ns);
void balance_link_lost(struct balance *balance);

/* The client has a new link, or its search for a data node has failed. */
void balance_defer_data_search(struct balance *balance, bool is_new_link,
			       int64_t now_ns);
/* True: at a witness, the thread of this call has time to search now. */
bool balance_is_data_search_due(const struct balance *balance,
				const struct call *call, int64_t now_ns);

/* A read that began at begun_ns has got so many bytes. */
void balance_read(struct balance *balance, size_t bytes, int64_t begun_ns,
		  int64_t now_ns);

/* True once if the move to this node has made reads much slower. The host then
 * leaves it. */
bool balance_judge_move(struct balance *balance, size_t node, int64_t now_ns);

#endif
