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

/* Returns the peer that our clock mainly follows (the guide); NULL if there is
 * none. The candidates are the peers whose bits are set in agreeing_mask.
 * `leader` is the leader's index, or -1.
 *
 * The guide is the leader, unless time packets to the leader are suspiciously
 * slow and another node measures the leader. Otherwise it is the peer with the
 * least stratum, so that estimates never follow each other in a circle. Among
 * equals, the narrowest interval wins.
 */
const struct peer *publication_guide(const struct timesync *t, int leader,
				     const struct select_voice *voices,
				     uint32_t agreeing_mask);

/* Publishes a clock without a bound: DISRUPTED while this node's clock is
 * disrupted, and otherwise UNSYNCED. `why` must be static text. */
void publication_none(struct timesync *t, int64_t raw_ns, const char *why);

/* Publishes the clock of a node whose own raw clock defines the cluster's time.
 * That clock has no error by definition. */
void publication_carried(struct timesync *t, int64_t raw_ns);

/* Publishes a clock whose bound comes from the proven interval t->truth. The
 * clock is steered towards the estimate of `guide` and the peers that agree
 * with it. If `guide` is NULL, the clock keeps its drift. `sources` is the
 * number of nodes that agree, this one included. */
void publication_measured(struct timesync *t, int64_t raw_ns,
			  const struct peer *guide, uint32_t sources,
			  const char *why_not_synced);

struct estimate {
	int64_t offset_ns;
	double drift_ppb;
	double sigma_ns; /* The standard deviation of offset_ns. */
};

/* Returns the mean of count >= 1 estimates, weighted by their inverse
 * variances. estimates[0] is from the peer that we mainly follow. An estimate
 * is left out if it is further from estimates[0] than the sigmas explain,
 * because noise is then not the cause. Exported for tests. */
struct estimate publication_combine(const struct estimate *estimates,
				    uint32_t count);

#endif
