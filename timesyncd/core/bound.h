/* Computes the "bound": how wrong a published clock can be, now and as time
 * passes.
 *
 * The true offset (cluster time minus our raw clock) lies in a proven interval,
 * but the clock states one number. The bound is the distance from that number
 * to the further end of the interval. The true rate likewise lies in a range.
 * So the bound grows at the difference between the clock's drift and the
 * further end of that range.
 *
 * The nearer end of the interval is closer than the bound. The clock's "inset"
 * fields say by how much, so that readers can compute both ends.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_BOUND_H
#define RAFTFS_TIMESYNCD_CORE_BOUND_H

#include <stdint.h>

#include "common/interval.h"
#include "timesyncd/core/timesync.h"

/* An error bound above this is useless, so the clock then becomes UNSYNCED. */
#define BOUND_USABLE_NS NS_PER_SEC
/* Distant time sources state a large error of their own. A clock's error bound
 * may exceed BOUND_USABLE_NS by that error, but by no more than this. */
#define BOUND_FAR_MAX_NS (3 * NS_PER_SEC)
#define BOUND_MAX_NS (BOUND_USABLE_NS + BOUND_FAR_MAX_NS)

/* An interval that certainly contains the true clock offset, and the reasons
 * for its width. */
struct bound_witness {
	int64_t at_ns;		/* Our raw time at which `truth` holds. */
	struct interval truth;	/* Contains cluster time minus our raw clock. */
	/* The round trip of the exchange that proved `truth`. */
	int64_t delay_ns;
	/* The server's own bound, plus the precision of the stamps. */
	int64_t dispersion_ns;
	int64_t measured_ns;	/* Our raw time of that exchange. */
};

/* Returns the interval witness->truth as it stands at the later raw time
 * raw_ns: moved and widened by the range of possible rates `rate`. */
struct interval bound_truth_at(const struct bound_witness *witness,
			       int64_t raw_ns, struct rate_range rate);

/* Computes the error fields of a clock whose asof_ns, offset_ns and drift_ppb
 * are set. These are bound_ns, growth_ppb, the four part_* fields, which add up
 * to bound_ns, and the *_inset_* fields, which give the exact ends of the
 * proven interval. */
void bound_fill(struct timesync_clock *clock,
		const struct bound_witness *witness, struct rate_range rate);

/* Returns the raw time at which the clock's growing error bound becomes too
 * large to use, that is, passes BOUND_USABLE_NS + clock->far_ns. */
int64_t bound_useless_at_ns(const struct timesync_clock *clock);

#endif
