/* Computes a published clock's error bound, the parts of that bound, and its
 * expiry. The inputs are the estimate of the time, and an interval that
 * certainly contains the true time. */
#include "timesyncd/core/bound.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/units.h"

/* The limit for a clock's |drift_ppb| + growth_ppb. The shared-memory clock
 * page can hold only rates below 50 %. The rest of that range is left for the
 * correction that turns internal time into the time that users see. */
#define PACE_MAX_PPB 480000000

struct interval bound_truth_at(const struct bound_witness *witness,
			       int64_t raw_ns, struct rate_range rate)
{
	return rate_age(witness->truth, raw_ns - witness->at_ns, rate);
}

static void fill_parts(struct timesync_clock *clock, int64_t half_ns,
		       const struct bound_witness *witness, struct rate_range rate)
{
	int64_t age_ns = MAX(clock->asof_ns - witness->measured_ns, 0);
	int64_t left_ns = half_ns;

	/* Split the error bound into its causes, for display. Older exchanges
	 * may have made the interval narrower than the sum of these parts. So
	 * the part for drift is assigned first, and the round trip gets at most
	 * what is left. */
	clock->part_unslewed_ns = clock->bound_ns - half_ns;
	clock->part_drift_ns =
		MIN(units_scale_ppb(age_ns, rate_width_ppb(rate) / 2), left_ns);
	left_ns -= clock->part_drift_ns;
	clock->part_delay_ns = MIN(witness->delay_ns / 2, left_ns);
	clock->part_dispersion_ns = left_ns - clock->part_delay_ns;
}

/* Limits an inset to 32 bits. The error bound is symmetric, but the proven
 * interval is not. An inset is the distance by which one end of the interval
 * lies inside the bound. A smaller inset only widens the interval, so cutting
 * it is safe. */
static uint32_t inset(int64_t spare)
{
	return (uint32_t)MIN(spare, UINT32_MAX);
}

static void fill_insets(struct timesync_clock *clock, struct interval truth,
			struct rate_range rate)
{
	int64_t drift_ppb = clock->drift_ppb;

	clock->low_inset_ns =
		inset(clock->bound_ns - (clock->offset_ns - truth.low_ns));
	clock->high_inset_ns =
		inset(clock->bound_ns - (truth.high_ns - clock->offset_ns));
	clock->low_inset_ppb =
		inset(clock->growth_ppb - (drift_ppb - rate.low_ppb));
	clock->high_inset_ppb =
		inset(clock->growth_ppb - (rate.high_ppb - drift_ppb));
}

void bound_fill(struct timesync_clock *clock,
		const struct bound_witness *witness, struct rate_range rate)
{
	struct interval truth =
		bound_truth_at(witness, clock->asof_ns, rate);

	CHECK(!interval_is_empty(truth));
	clock->bound_ns = MAX(clock->offset_ns - truth.low_ns,
			      truth.high_ns - clock->offset_ns);
	clock->growth_ppb = (uint32_t)rate_reach_ppb(rate, clock->drift_ppb);
	fill_insets(clock, truth, rate);
	fill_parts(clock, (truth.high_ns - truth.low_ns + 1) / 2, witness,
		   rate);
	CHECK(clock->bound_ns ==
	      clock->part_delay_ns + clock->part_dispersion_ns +
		      clock->part_drift_ns + clock->part_unslewed_ns);
}

int64_t bound_useless_at_ns(const struct timesync_clock *clock)
{
	int64_t left_ns = BOUND_USABLE_NS + clock->far_ns - clock->bound_ns;

	if (left_ns <= 0 ||
	    llabs(clock->drift_ppb) + clock->growth_ppb > PACE_MAX_PPB)
		return clock->asof_ns;
	if (clock->growth_ppb == 0)
		return INT64_MAX;
	return units_add_sat(clock->asof_ns,
			     (int64_t)((__int128)left_ns * PPB /
				       clock->growth_ppb));
}

struct interval timesync_clock_at(const struct timesync_clock *clock,
				  int64_t raw_ns)
{
	const struct interval none = { .low_ns = INT64_MAX,
				       .high_ns = INT64_MIN };
	int64_t age_ns = raw_ns - clock->asof_ns;

	if (clock->quality != TIMESYNC_SYNCED &&
	    clock->quality != TIMESYNC_HOLDOVER)
		return none;
	if (age_ns < 0 || raw_ns >= clock->void_after_ns)
		return none;

	/* Both calls of units_scale_ppb() round towards zero. The bound gets 2
	 * ns more to cover that. */
	int64_t at_ns = raw_ns + clock->offset_ns +
			units_scale_ppb(age_ns, clock->drift_ppb);
	int64_t bound_ns = clock->bound_ns +
			   units_scale_ppb(age_ns, clock->growth_ppb) + 2;
	return (struct interval){ at_ns - bound_ns, at_ns + bound_ns };
}

struct interval timesync_clock_ends_at(const struct timesync_clock *clock,
				       int64_t raw_ns)
{
	struct interval at = timesync_clock_at(clock, raw_ns);
	int64_t age_ns = raw_ns - clock->asof_ns;

	if (interval_is_empty(at))
		return at;
	/* Move each end inwards by its inset: the amount by which the proven
	 * interval is narrower than the symmetric bound on that side. Rounding
	 * towards zero is safe, because it leaves each end further out. */
	at.low_ns += clock->low_inset_ns +
		     units_scale_ppb(age_ns, clock->low_inset_ppb);
	at.high_ns -= clock->high_inset_ns +
		      units_scale_ppb(age_ns, clock->high_inset_ppb);
	return at;
}
