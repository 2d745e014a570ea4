/* The rate of another clock against our raw clock: measured, and assumed.
 *
 * Two proven intervals for the difference of the clocks prove its mean rate
 * between them. The present rate is assumed to lie within a growth of that
 * mean. Before the second interval, only the limit of all oscillators is known.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_RATE_H
#define RAFTFS_TIMESYNCD_CORE_RATE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/interval.h"

/* An oscillator is within 10 % of UTC: 1 / 0.9, and 1.1 / 0.9 for two. */
#define RATE_UTC_MAX_PPB  INT64_C(115000000)
#define RATE_PAIR_MAX_PPB (2 * RATE_UTC_MAX_PPB)

/* The change of (other clock - our raw clock) in each second of ours. */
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

/* A third clock against ours, from the second against ours and the third
 * against the second. */
struct rate_range rate_chain(struct rate_range second, struct rate_range third);

/* The present rate, given a mean one. Leases let an ordinary clock take any
 * rate within rho. The result covers those too, unless the growth is set below
 * rho or the mean proves that the clock is not ordinary. */
struct rate_range rate_allow(struct rate_range mean, int64_t growth_ppb,
			     int64_t rho_ppb);

/* The difference of the clocks age_ns later; unchanged if age_ns <= 0. */
struct interval rate_age(struct interval v, int64_t age_ns,
			 struct rate_range range);

struct rate_mark {
	int64_t at_ns; /* raw */
	struct interval proven;
};

/* Measures a mean rate from one of two earlier intervals. They move on when the
 * measurement is exact enough, so the mean is a recent one. All zero: empty. */
struct rate_gauge {
	bool marked; /* false: the next interval starts a new measurement */
	struct rate_mark older, newer;
	bool measured;
	struct rate_range mean;
	int64_t mean_at_ns;
};

/* An error far below growth_ppb is exact enough. */
void rate_gauge_add(struct rate_gauge *gauge, int64_t raw_ns,
		    struct interval proven, int64_t growth_ppb);

/* Never beyond RATE_PAIR_MAX_PPB, and that wide without a measurement. */
struct rate_range rate_gauge_mean(const struct rate_gauge *gauge);

#endif
