/* Keeps `rate` of struct timesync: the range for the rate of the epoch's time
 * against our raw clock. As time passes, each proven interval moves and widens
 * by that range ("ages"). This applies to the peers' claims and to our own last
 * interval, the extrapolation.
 *
 * The range is known in two ways, and the narrower result is used:
 *
 *  - Measured between this node's own proven intervals. This outlives every
 *    source, and does not widen from tier to tier.
 *  - Derived from the rates of the sources' clocks. These outlive an epoch, and
 *    are soon known even if a source has a wide bound.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_AGEING_H
#define RAFTFS_TIMESYNCD_CORE_AGEING_H

#include "timesyncd/core/rate.h"

struct timesync;

/* How well the rate is known. A pause of our clock between two answers looks
 * like a rate. Only a third answer tells a pause from a rate. */
enum ageing_stage {
	AGEING_UNKNOWN,
	/* The range is widened to cover an ordinary oscillator too. */
	AGEING_TENTATIVE,
	/* Most references have answered three times in a row, or we follow a
	 * relay. */
	AGEING_CONFIRMED,
};

struct ageing {
	enum ageing_stage stage;
	struct rate_gauge gauge;
	struct rate_range derived;
	/* The value nearest to zero in the range of rates that the references
	 * give. */
	int64_t likely_ppb;
};

/* Forgets all that is known about the rate. Call it at the start, in a new
 * epoch, and when the bound has proved wrong. */
void ageing_forget(struct timesync *t);

/* Call when a reference's answer agrees with our bound, but contradicts that
 * reference's earlier answers. Drops a measured rate that is still
 * tentative. */
void ageing_doubt(struct timesync *t);

/* Derives the range from the sources' rates. Call it after the claims were
 * judged. `leader` is the carrier's index in t->peers, or -1 if the carrier is
 * not heard. */
void ageing_derive(struct timesync *t, int64_t raw_ns, int leader);

/* Adds t->truth to the measurement of the rate. Call it after a majority has
 * confirmed t->truth. */
void ageing_measure(struct timesync *t);

#endif
