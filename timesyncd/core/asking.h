/* Decides which peers are asked, and when.
 *
 * If there are more nodes than max_peers, a node asks the carrier of the
 * timeline and some of the others. It chooses those anew from time to time.
 * Near nodes give the best measurements, so they get half of the places. The
 * other places are spread over all distances. In this way a region that is cut
 * off or wrong is noticed, and every node reaches every other over a few hops.
 * Each node draws at random among equally distant nodes, which spreads the
 * load.
 *
 * A node's distance is its least recent round trip. A node that was never
 * measured counts as nearest. References outside the cluster and silent nodes
 * are always asked, and use up no place. While a node is silent, there are at
 * least enough places for a majority. A mesh lifts the limit while it must
 * count who hears whom (carrier.h).
 */
#ifndef RAFTFS_TIMESYNCD_CORE_ASKING_H
#define RAFTFS_TIMESYNCD_CORE_ASKING_H

#include "timesyncd/core/state.h"

/* Adds the peers that are due to effects->ask, and records each request as sent
 * in the peer's schedule. */
void asking_due(struct timesync *t, int64_t raw_ns,
		struct timesync_effects *effects);

/* Returns the raw time of the next TICK: when a peer is due, or when the clock
 * must be published again. */
int64_t asking_deadline_ns(const struct timesync *t);

/* -- parts of asking_due(), also for the clock simulator -- */

struct asking_candidate {
	uint32_t id;
	/* The least known round trip. Ties are decided at random. */
	int64_t rtt_ns;
};

/* Writes up to `places` ids to chosen[], and returns their number. Sorts the
 * candidates by distance. Each asking node must use its own `prng`. */
uint32_t asking_draw(struct asking_candidate *candidates, uint32_t count,
		     uint32_t *chosen, uint32_t places, struct prng *prng);

struct asking_rules {
	uint32_t places; /* max_peers */
	/* The carrier's id; 0 if there is no carrier to ask. */
	uint32_t leader;
	/* The least time between requests, by peer index; above 0 only for a
	 * reference. */
	const int64_t *gap_ns;
};

/* Sets `chosen` of each peer. */
void asking_choose(const struct asking_rules *rules, struct peer *peers,
		   uint32_t count, struct prng *prng);

#endif
