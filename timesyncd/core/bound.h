/* How wrong a published clock can be, now and as time passes.
 *
 * The true offset (cluster time minus our raw clock) lies in a proven interval,
 * but the clock states one number. The bound is the distance from that number
 * to the further end of the interval. The bound grows by the distance from the
 * clock's drift to the further end of the range of rates.
 *
 * The nearer end of the interval is closer than the bound. The insets say by
 * how much, so that readers can compute both ends.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_BOUND_H
#define RAFTFS_TIMESYNCD_CORE_BOUND_H

#include <stdint.h>

#include "common/interval.h"
#include "timesyncd/core/timesync.h"

/* A larger bound is useless, so the clock then becomes UNSYNCED. */
#define BOUND_USABLE_NS NS_PER_SEC
/* Distant sources state an error of their own. Up to this much of it is allowed
 * in addition to BOUND_USABLE_NS. */
#define BOUND_FAR_MAX_NS (3 * NS_PER_SEC)
#define BOUND_MAX_NS (BOUND_USABLE_NS + BOUND_FAR_MAX_NS)

/* A proven interval for the true offset, and the reasons for its width. */
struct bound_witness {
	int64_t at_ns;		/* Our raw time at which `truth` holds. */
	struct interval truth;	/* Contains cluster time minus our raw clock. */
	/* The round trip of the exchange that proved `truth`. */
	int64_t delay_ns;
	/* The server's own bound, plus the precision of the stamps. */
	int64_t dispersion_ns;
	int64_t measured_ns;	/* Our raw time of that exchange. */
};

/* Returns witness->truth, aged by `rate` to the later raw time raw_ns. */
struct interval bound_truth_at(const struct bound_witness *witness,
			       int64_t raw_ns, struct rate_range rate);

/* Fill bound_ns, growth_ppb, the insets and the four parts (which add up to
 * bound_ns) of a clock whose asof_ns, offset_ns and drift_ppb are set. */
void bound_fill(struct timesync_clock *clock,
		const struct bound_witness *witness, struct rate_range rate);

/* Raw instant at which the clock's bound passes BOUND_USABLE_NS + far_ns. */
int64_t bound_useless_at_ns(const struct timesync_clock *clock);

#endif
