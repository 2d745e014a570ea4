/* Decides which peers are asked for the time, and when.
 *
 * If there are more nodes than max_peers, a node asks the leader, whose raw
 * clock defines the time, and some of the others. It chooses those anew from
 * time to time. Half of them are the nearest nodes, which give the best
 * measurements. The other half is spread over all distances. In this way a
 * region that is cut off or wrong is noticed, and every node reaches every
 * other over a few hops. Each node draws at random among equally distant nodes,
 * which spreads the load.
 *
 * A node's distance is the shortest of its recent round trips. A node that was
 * never measured counts as nearest. References outside the cluster and nodes
 * that do not answer are always asked, and do not count towards max_peers.
 * While a node does not answer, enough nodes for a majority are asked.
 * Standalone nodes, which run without Raft, lift the limit while they choose
 * their leader (carrier.h).
 */
#ifndef RAFTFS_TIMESYNCD_CORE_ASKING_H
#define RAFTFS_TIMESYNCD_CORE_ASKING_H

#include "timesyncd/core/state.h"

/* Adds to effects->ask the peers to which a request is due, and records each
 * request as sent in the peer's schedule. */
void asking_due(struct timesync *t, int64_t raw_ns,
		struct timesync_effects *effects);

/* Returns the raw time at which the core must run next: when a request to a
 * peer is due, or when the clock must be published again. */
int64_t asking_deadline_ns(const struct timesync *t);

/* -- parts of asking_due(), also for the clock simulator -- */

struct asking_candidate {
	uint32_t id;
	/* The shortest known round trip to the peer. Among peers with equal
	 * values, the choice is random. */
	int64_t rtt_ns;
};

/* Chooses up to `places` candidates to ask, writes their ids to chosen[], and
 * returns their number. Sorts the candidates by round trip. Each asking node
 * must use its own `prng`, so that nodes choose differently. */
uint32_t asking_draw(struct asking_candidate *candidates, uint32_t count,
		     uint32_t *chosen, uint32_t places, struct prng *prng);

struct asking_rules {
	uint32_t places; /* the most nodes to ask; normally max_peers */
	/* The id of the node whose raw clock defines the time, which is always
	 * asked; 0 if there is no such node to ask. */
	uint32_t leader;
	/* The shortest allowed time between two requests, by peer index. It is
	 * above 0 only for a reference outside the cluster. */
	const int64_t *gap_ns;
};

/* Sets each peer's flag `chosen`, which says that the peer is asked. */
void asking_choose(const struct asking_rules *rules, struct peer *peers,
		   uint32_t count, struct prng *prng);

#endif
