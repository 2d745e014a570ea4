/* Computes the published clock from the peers that are believed: a line, its
 * bound, and its quality.
 *
 * The line is bent towards the estimate of one peer, the guide, combined with
 * the estimates of the other peers that agree. Node A can measure the carrier B
 * directly (A-B), and through a third node that measures B (A-C-B). The errors
 * of the two paths are independent, so their combination is better than either.
 * The path through a third node has the errors of two measurements, and gets
 * less weight. This is statistics only: no bound rests on it.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_PUBLICATION_H
#define RAFTFS_TIMESYNCD_CORE_PUBLICATION_H

#include "timesyncd/core/select.h"
#include "timesyncd/core/state.h"

/* Returns the guide, chosen from the peers whose bits are set in agreeing_mask;
 * NULL if there is none. `leader` is the leader's index, or -1.
 *
 * The guide is the leader, unless the path to the leader is in doubt and
 * another node measures the leader. Otherwise it is the peer with the least
 * stratum, so that estimates never follow each other in a circle. Among equals,
 * the narrowest claim wins.
 */
const struct peer *publication_guide(const struct timesync *t, int leader,
				     const struct select_voice *voices,
				     uint32_t agreeing_mask);

/* Publishes a clock without a bound: DISRUPTED while this node's clock is
 * disrupted, and otherwise UNSYNCED. `why` must be static text. */
void publication_none(struct timesync *t, int64_t raw_ns, const char *why);

/* Publishes the carrier's clock. The timeline is our own raw clock, so it has
 * no error by definition. */
void publication_carried(struct timesync *t, int64_t raw_ns);

/* Publishes a clock whose bound comes from t->truth. The line is steered
 * towards the estimate of `guide` and the peers that agree with it. If `guide`
 * is NULL, the line keeps its drift. `sources` is the number of nodes that
 * agree, this one included. */
void publication_measured(struct timesync *t, int64_t raw_ns,
			  const struct peer *guide, uint32_t sources,
			  const char *why_not_synced);

struct estimate {
	int64_t offset_ns;
	double drift_ppb;
	double sigma_ns; /* of offset_ns */
};

/* Returns the mean of count >= 1 estimates, weighted by their inverse
 * variances. estimates[0] is the guide's. An estimate is left out if it is
 * further from the guide's than the sigmas explain, because noise is then not
 * the cause. Exported for tests. */
struct estimate publication_combine(const struct estimate *estimates,
				    uint32_t count);

#endif
