/* Decides when a remote client moves to a node with fewer readers (rule F45).
 *
 * A client begins at the leader. While it reads much, its node tells it how
 * many older streams it has (storaged/core/streams.h). The client then searches
 * for a node that is well, is near, and has fewer streams than that. So the
 * oldest stream stays, and each move makes the load more even. If reads are
 * much slower after a move, the client leaves that node again and shuns it for
 * a while.
 *
 * The host (client/lib/channel.c) searches. Times are of the raw clock.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_SPREAD_H
#define RAFTFS_CLIENT_LIB_CORE_SPREAD_H

#include "client/lib/core/inflight.h"
#include "common/units.h"

#define SPREAD_SEARCH_NS NS_PER_SEC /* the time limit of a search */

/* The bytes of recent large reads, and the time in which any was awaited. */
struct spread_rate {
	int64_t bytes;
	int64_t waited_ns;
};

/* Zero at first. */
struct spread {
	uint32_t older_count;
	int64_t told_ns;
	int64_t search_ns; /* not before */
	int64_t pause_ns;
	int64_t read_ns; /* the end of the last large read */
	struct spread_rate rate;
	struct spread_rate rate_before; /* of a move that is not judged yet */
	int64_t shunned_until_ns[INFLIGHT_NODES_MAX];
};

/* The client's place at its node, or the one that another node offers. */
struct spread_place {
	uint32_t older_count; /* of streams */
	int64_t min_rtt_ns;
	int64_t rtt_ns; /* with the present queues */
};

void spread_told(struct spread *spread, uint32_t older_count, int64_t now_ns);
bool spread_is_search_due(const struct spread *spread,
			  const struct inflight *inflight, int64_t now_ns);
bool spread_shuns(const struct spread *spread, size_t node, int64_t now_ns);

/* The index of the best offer; `count` if none is better than `here`. */
size_t spread_choose(const struct spread_place *here,
		     const struct spread_place *offers, size_t count);

/* A search has ended. For a move, call it after spread_link_lost(). */
void spread_searched(struct spread *spread, bool has_moved, int64_t now_ns);
void spread_link_lost(struct spread *spread);

/* A read that began at begun_ns has got so many bytes. */
void spread_read(struct spread *spread, size_t bytes, int64_t begun_ns,
		 int64_t now_ns);

/* True once if the move to this node has made reads much slower. The host then
 * leaves it. */
bool spread_judge_move(struct spread *spread, size_t node, int64_t now_ns);

#endif
