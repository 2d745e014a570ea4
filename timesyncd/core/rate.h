/* The rate of another clock against our raw clock: measured, and assumed.
 *
 * Two proven intervals for the difference of the clocks prove its mean rate
 * between them. The present rate is assumed to differ from that mean by at most
 * growth_ppb. Before the second interval, only the limit of all oscillators is
 * known.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_RATE_H
#define RAFTFS_TIMESYNCD_CORE_RATE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/interval.h"

/* The largest possible differences of rate. An oscillator is within 10 % of
 * UTC's rate. So the ratio of UTC to an oscillator is at most 1 / 0.9, and that
 * of two oscillators at most 1.1 / 0.9. */
#define RATE_UTC_MAX_PPB  INT64_C(115000000)
#define RATE_PAIR_MAX_PPB (2 * RATE_UTC_MAX_PPB)

/* A range for the change of (other clock - our raw clock) in each second of our
 * raw clock. */
struct rate_range {
	int64_t low_ppb, high_ppb;
};

static inline struct rate_range rate_within(int64_t ppb)
{
	return (struct rate_range){-ppb, ppb};
}

static inline int64_t rate_width_ppb(struct rate_range range)
{
	return range.high_ppb - range.low_ppb;
}

static inline bool rate_meets(struct rate_range a, struct rate_range b)
{
	return a.low_ppb <= b.high_ppb && b.low_ppb <= a.high_ppb;
}

/* The rate within `range` that is nearest to ppb. */
int64_t rate_nearest_ppb(struct rate_range range, int64_t ppb);

/* The distance from ppb to the further end of `range`. */
int64_t rate_reach_ppb(struct rate_range range, int64_t ppb);

struct rate_range rate_hull(struct rate_range a, struct rate_range b);

/* Both ends are moved to within limit_ppb of zero. */
struct rate_range rate_clip(struct rate_range range, int64_t limit_ppb);

/* Returns the rate of a third clock against ours. `second` is the rate of a
 * second clock against ours, and `third` is that of the third clock against the
 * second. */
struct rate_range rate_join(struct rate_range second, struct rate_range third);

/* Returns the range for a clock's present rate. That is the measured `mean`,
 * widened by growth_ppb.
 *
 * Leases assume that an ordinary clock may have any rate within plus or minus
 * rho_ppb. So the result is normally widened to cover those rates too. This is
 * not done if growth_ppb is below rho_ppb, or if `mean` lies wholly outside
 * those rates.
 */
struct rate_range rate_allow(struct rate_range mean, int64_t growth_ppb,
			     int64_t rho_ppb);

/* `v` contains the difference of two clocks. Returns the interval that contains
 * it age_ns later; `v` itself if age_ns <= 0. */
struct interval rate_age(struct interval v, int64_t age_ns,
			 struct rate_range range);

struct rate_mark {
	int64_t at_ns; /* raw time */
	struct interval proven;
};

/* Measures another clock's mean rate from the change of its offset. Each sample
 * is an interval that is proven to contain the offset. The gauge keeps two
 * earlier samples, the marks, and compares the newest sample with one of them.
 * When the measurement is exact enough, the marks move on to newer samples, so
 * that the mean stays recent. All zero at the start. */
struct rate_gauge {
	bool marked; /* If false, the next interval starts a new measurement. */
	struct rate_mark older, newer;
	bool measured;
	struct rate_range mean;
	int64_t mean_at_ns;
};

/* Adds a sample: `proven` certainly contains the other clock's offset at
 * raw_ns. The gauge drops its oldest sample once the error of the measured rate
 * is far below growth_ppb. */
void rate_gauge_add(struct rate_gauge *gauge, int64_t raw_ns,
		    struct interval proven, int64_t growth_ppb);

/* Returns the proven range for the mean rate. It never exceeds plus or minus
 * RATE_PAIR_MAX_PPB, and is that wide without a measurement. */
struct rate_range rate_gauge_mean(const struct rate_gauge *gauge);

#endif
