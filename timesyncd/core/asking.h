/* Decides which peers are asked, and when.
 *
 * Where there are more nodes than max_peers, the carrier of the timeline is
 * asked, and a choice of the others, made anew from time to time. Near ones
 * measure best: half of the places go to them. The rest is spread over all
 * distances, so that a region that is cut off or wrong is noticed and every
 * node reaches every other over a few hops. Which of many equals it is depends
 * on the asker, so that the load is spread too.
 *
 * Distance is the least round trip of late. A node that was never measured
 * comes first. References outside the cluster and nodes that do not answer are
 * always asked and take nobody's place. While a node does not answer there are
 * places for a majority at least. The mesh rule lifts the limit while it has to
 * count (carrier.h).
 */
#ifndef RAFTFS_TIMESYNCD_CORE_ASKING_H
#define RAFTFS_TIMESYNCD_CORE_ASKING_H

#include "timesyncd/core/state.h"

/* Those that are due: into the effects, and as sent in their schedules. */
void asking_due(struct timesync *t, int64_t raw_ns,
		struct timesync_effects *effects);

/* The next TICK: somebody is due, or the clock is to be published again. */
int64_t asking_deadline_ns(const struct timesync *t);

/* -- parts of asking_due(), also for the clock simulator -- */

struct asking_candidate {
	uint32_t id;
	int64_t rtt_ns; /* as far as known; equal ones are drawn by lot */
};

/* Up to `places` ids into chosen[]; returns how many. The candidates are left
 * in order of distance. prng: the asker's own. */
uint32_t asking_draw(struct asking_candidate *candidates, uint32_t count,
		     uint32_t *chosen, uint32_t places, struct prng *prng);

struct asking_rules {
	uint32_t places;       /* max_peers */
	uint32_t leader;       /* its id; 0: none that would be asked */
	const int64_t *gap_ns; /* by index; not 0: a reference */
};

/* Sets `chosen` of each peer. */
void asking_choose(const struct asking_rules *rules, struct peer *peers,
		   uint32_t count, struct prng *prng);

#endif
