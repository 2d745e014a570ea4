/* The rate of the epoch's time against our raw clock: `rate` of struct
 * timesync. The extrapolation and all claims age by it.
 *
 * It is known in two ways, and the narrower one is used:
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

/* A pause between two answers looks like a rate. Only a third tells them apart.
 */
enum ageing_stage {
	AGEING_UNKNOWN,
	AGEING_TENTATIVE, /* the range also covers an ordinary oscillator */
	AGEING_CONFIRMED, /* by third answers of most references, or a relay */
};

struct ageing {
	enum ageing_stage stage;
	struct rate_gauge gauge;
	struct rate_range derived;
	int64_t likely_ppb; /* the references' rate that is nearest to zero */
};

/* Nothing is known of the rate: at the start, in a new epoch, and when the
 * bound has proved wrong. */
void ageing_forget(struct timesync *t);

/* An answer of a reference meets the bound, but not its earlier answers. */
void ageing_doubt(struct timesync *t);

/* After the claims were judged. leader: index of the carrier, if heard; -1. */
void ageing_derive(struct timesync *t, int64_t raw_ns, int leader);

/* After a majority has confirmed t->truth. */
void ageing_measure(struct timesync *t);

#endif
