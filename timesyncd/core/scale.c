/* Computes cluster time: the timeline of the log's stamps, plus a replicated
 * offset called the shift. Widens the error bound by what is uncertain about
 * the shift. */
#include "timesyncd/core/scale.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "timesyncd/core/bound.h"

/* Allowances for rounding. The shift, the offset from internal time to cluster
 * time, is a piecewise linear function with three segments. Each segment is
 * rounded to whole nanoseconds. ROUNDING_NS covers that error for the present
 * function and the one that replaces it. ROUNDING_PPB covers the product of two
 * rates. */
#define ROUNDING_NS  8
#define ROUNDING_PPB 2
/* A node that learns late of a new leader continues the old leader's time. That
 * time may drift ahead of the new leader's time. The node removes the
 * difference gradually, by slewing, only if it is at most GAINED_MAX_NS. The
 * value is half of the widest usable error bound. A drift of 200 ppm gains this
 * much in 40 minutes. */
#define GAINED_MAX_NS (500 * NS_PER_MS)
/* The largest drift plus growth of the bound that a clock may have. The clock
 * page can store only rates below 50 %. */
#define SLOPE_MAX_PPB (PPB / 100 * 49)
/* The latest valid time. No clock reads a later time, and sums of later times
 * could overflow. */
#define TIME_MAX_NS (INT64_MAX / 8 * 7)

bool scale_learn(struct scale *scale, const struct timesync_clock *timeline,
		 const struct shiftline_guarantee *guarantee)
{
	struct shiftline_guarantee *held = &scale->held;

	if (guarantee->epoch == 0 || guarantee->epoch != timeline->epoch)
		return false;
	/* Compare the disruption counters too: after a disruption, the same
	 * epoch number may belong to another cluster. */
	if (held->epoch != guarantee->epoch ||
	    held->line.serial < guarantee->line.serial ||
	    scale->held_disruptions != timeline->disruptions) {
		*held = *guarantee;
		scale->held_disruptions = timeline->disruptions;
		return true;
	}
	if (held->line.serial == guarantee->line.serial)
		held->until_ts_ns =
			MAX(held->until_ts_ns, guarantee->until_ts_ns);
	return false;
}

static bool same_line(const struct shiftline_guarantee *a,
		      const struct shiftline_guarantee *b)
{
	uint8_t images[2][SHIFTLINE_GUARANTEE_BYTES];
	struct shiftline_guarantee other = *b;

	other.until_ts_ns = a->until_ts_ns;
	shiftline_guarantee_encode(a, images[0]);
	shiftline_guarantee_encode(&other, images[1]);
	return memcmp(images[0], images[1], sizeof(images[0])) == 0;
}

bool scale_agreed(const struct shiftline_guarantee *guarantees, uint32_t count,
		  struct shiftline_guarantee *agreed)
{
	const struct shiftline_guarantee *best = NULL;

	for (uint32_t i = 0; i < count; i++) {
		const struct shiftline_guarantee *own = &guarantees[i];
		uint32_t support = 0;

		for (uint32_t k = 0; k < count; k++)
			support +=
				same_line(own, &guarantees[k]) &&
				guarantees[k].until_ts_ns >= own->until_ts_ns;
		if (2 * support > count &&
		    (best == NULL || own->until_ts_ns > best->until_ts_ns))
			best = own;
	}
	if (best != NULL)
		*agreed = *best;
	return best != NULL;
}

/* --- one sample --- */

/* Returns a duration on the raw clock in which the cluster's internal time
 * (`timeline`) advances by at most stamps_ns. */
static int64_t raw_for(const struct timesync_clock *timeline, int64_t stamps_ns)
{
	const int64_t fastest_ppb =
		MAX((int64_t)timeline->drift_ppb + timeline->growth_ppb, 0);

	return stamps_ns - stamps_ns / 512 -
	       units_scale_ppb(stamps_ns, MIN(fastest_ppb, PPB));
}

/* `line` gives the offset from internal time to cluster time. Later log entries
 * may change the rate of that offset only within a certain range, the line's
 * band. Returns how far rate_ppb is from the middle of that band. */
static int64_t off_band_ppb(const struct shiftline *line, int64_t rate_ppb)
{
	return llabs(rate_ppb -
		     shiftline_band_ppb(line->rate_ppb[SHIFTLINE_BENDS]));
}

/* Returns how far the rate of the shift may move away from its present value,
 * rate_ppb, while the published clock is valid. The shift is cluster time minus
 * the cluster's internal time (`timeline`).
 *
 * The shift follows the piecewise linear function held->line. Its rate can
 * change at the end of each segment, and at any time after held->until_ts_ns. A
 * change that is far enough ahead is left out of the result. *life_ns is then
 * set so that the published clock expires at that change. A new clock is
 * published before that.
 */
static int64_t rate_doubt_ppb(const struct timesync_clock *timeline,
			      const struct shiftline_guarantee *held,
			      struct interval stamp, int64_t rate_ppb,
			      int64_t *life_ns)
{
	const int64_t near_ns = stamp.high_ns + SCALE_LIFE_NS;
	const struct shiftline *line = &held->line;
	int64_t doubt_ppb = 0, end_ns = held->until_ts_ns;

	*life_ns = INT64_MAX;
	for (int i = 0; i < SHIFTLINE_BENDS; i++) {
		const int64_t bend_ns = line->bend_ts_ns[i];

		if (bend_ns >= near_ns)
			end_ns = MIN(end_ns, bend_ns);
		else if (bend_ns > stamp.low_ns)
			doubt_ppb = MAX(
				doubt_ppb,
				MAX(llabs(line->rate_ppb[i] - rate_ppb),
				    llabs(line->rate_ppb[i + 1] - rate_ppb)));
	}
	if (end_ns < near_ns)
		return MAX(doubt_ppb, SHIFTLINE_RATE_MAX_PPB +
					      off_band_ppb(line, rate_ppb));
	if (end_ns != INT64_MAX)
		*life_ns = raw_for(timeline, end_ns - stamp.high_ns);
	return doubt_ppb;
}

/* Returns the timeline's clock, restated as of raw_ns. `stamp` is its interval
 * at that time. */
static struct timesync_clock rebase(const struct timesync_clock *timeline,
				    int64_t raw_ns, struct interval stamp)
{
	struct timesync_clock clock = *timeline;

	if (raw_ns == clock.asof_ns)
		return clock;
	clock.asof_ns = raw_ns;
	clock.offset_ns = interval_middle_ns(stamp) - raw_ns;
	clock.bound_ns = (stamp.high_ns - stamp.low_ns) / 2;
	clock.part_drift_ns += clock.bound_ns - timeline->bound_ns;
	return clock;
}

/* Turns *clock from the cluster's internal time into cluster time, by adding
 * the offset that held->line gives. Returns false if the sum is no valid time,
 * or if its rate is too large for the clock page. */
static bool add_shift(struct timesync_clock *clock,
		      const struct shiftline_guarantee *held,
		      struct interval stamp)
{
	const int64_t ts_ns = interval_middle_ns(stamp);
	const int64_t shift_ns = shiftline_at(&held->line, ts_ns);
	const int64_t time_ns = units_add_sat(ts_ns, shift_ns);
	const int64_t rate_ppb = shiftline_rate_at(&held->line, ts_ns);
	const int64_t unsure_ns = MAX(stamp.high_ns - held->until_ts_ns, 0);
	int64_t life_ns;
	const int64_t doubt_ppb =
		rate_doubt_ppb(clock, held, stamp, rate_ppb, &life_ns);
	const int64_t steepest_ppb = llabs(rate_ppb) + doubt_ppb;
	const int64_t wider_ns =
		units_scale_ppb(clock->bound_ns, steepest_ppb) +
		units_scale_ppb(unsure_ns, SHIFTLINE_RATE_MAX_PPB) +
		(held->line.serial ? ROUNDING_NS : 0);
	int64_t moved_ns = 0;

	if (time_ns <= 0 || time_ns > TIME_MAX_NS)
		return false;
	/* held->line gives the offset to cluster time, but is guaranteed only
	 * up to until_ts_ns. That was unsure_ns ago. Since then, log entries
	 * that we have not seen may have changed the offset's rate. Compute how
	 * far the offset can have moved as a result. */
	for (int i = 0; i <= SHIFTLINE_BENDS && unsure_ns > 0; i++)
		if (i == SHIFTLINE_BENDS ||
		    held->line.bend_ts_ns[i] > held->until_ts_ns)
			moved_ns = MAX(
				moved_ns,
				units_scale_ppb(
					unsure_ns,
					off_band_ppb(&held->line,
						     held->line.rate_ppb[i])));
	clock->offset_ns += shift_ns;
	clock->bound_ns += wider_ns + moved_ns;
	clock->part_drift_ns += wider_ns + moved_ns;
	if (steepest_ppb != 0)
		clock->growth_ppb +=
			(uint32_t)(doubt_ppb +
				   units_scale_ppb(llabs(clock->drift_ppb),
						   doubt_ppb) +
				   units_scale_ppb(clock->growth_ppb,
						   steepest_ppb) +
				   2 * ROUNDING_PPB);
	clock->drift_ppb +=
		(int32_t)(rate_ppb +
			  units_scale_ppb(clock->drift_ppb, rate_ppb));
	clock->void_after_ns = MIN(clock->void_after_ns,
				   units_add_sat(clock->asof_ns, life_ns));
	return llabs(clock->drift_ppb) + clock->growth_ppb < SLOPE_MAX_PPB;
}

/* Keeps the published time from going back when *clock replaces the previous
 * clock, whose interval is `was`. If the previous clock was ahead, the
 * difference is added to the offset and the bound of *clock, and is then slewed
 * away. Nothing is done if `was` lies more than gained_ns ahead of the new
 * interval. */
static void continue_from(struct timesync_clock *clock, struct interval was,
			  int64_t gained_ns)
{
	const int64_t time_ns = clock->asof_ns + clock->offset_ns;
	int64_t excess_ns, slew_ppb;

	if (interval_is_empty(was) ||
	    was.low_ns > time_ns + clock->bound_ns + gained_ns)
		return;
	excess_ns = interval_middle_ns(was) - time_ns;
	if (excess_ns <= ROUNDING_NS)
		return;
	slew_ppb = MIN(excess_ns, SHIFTLINE_RATE_MAX_PPB);
	clock->offset_ns += excess_ns;
	clock->bound_ns += excess_ns;
	clock->part_unslewed_ns += excess_ns;
	clock->drift_ppb -= (int32_t)slew_ppb;
	clock->growth_ppb += (uint32_t)slew_ppb;
}

/* --- from sample to sample --- */

static void show_nothing(struct scale *scale,
			 const struct timesync_clock *timeline, int64_t raw_ns)
{
	scale->shown = (struct timesync_clock){
		.quality = timeline->quality == TIMESYNC_DISRUPTED
				   ? TIMESYNC_DISRUPTED
				   : TIMESYNC_UNSYNCED,
		.epoch = timeline->epoch + scale->steps,
		.asof_ns = raw_ns,
		.offset_ns = scale->shown.offset_ns,
		.drift_ppb = scale->shown.drift_ppb,
		.void_after_ns = raw_ns,
		.disruptions = timeline->disruptions + scale->steps,
	};
}

static void show_shifted(struct scale *scale,
			 const struct timesync_clock *timeline, int64_t raw_ns,
			 struct interval stamp)
{
	const struct shiftline *line = &scale->held.line;
	const struct interval was = timesync_clock_at(&scale->shown, raw_ns);
	struct timesync_clock clock = rebase(timeline, raw_ns, stamp);

	if (!add_shift(&clock, &scale->held, stamp)) {
		show_nothing(scale, timeline, raw_ns);
		return;
	}
	if (line->steps == scale->steps &&
	    timeline->disruptions == scale->timeline_disruptions)
		continue_from(&clock, was,
			      timeline->epoch != scale->timeline_epoch
				      ? GAINED_MAX_NS
				      : 0);
	scale->steps = line->steps;
	clock.epoch += scale->steps;
	clock.disruptions += scale->steps;
	clock.void_after_ns =
		MIN(clock.void_after_ns, bound_useless_at_ns(&clock));
	scale->shown = clock;
	if (clock.void_after_ns <= raw_ns)
		show_nothing(scale, timeline, raw_ns);
}

/* Returns true if the guarantee says that cluster time always equals the
 * measured time, with no offset to add. That holds among standalone nodes, on a
 * follower that measures UTC, and before the log has any shift. */
static bool is_plain(const struct shiftline_guarantee *guarantee)
{
	return guarantee->line.serial == 0 &&
	       guarantee->until_ts_ns == INT64_MAX;
}

static bool may_hold_over(const struct scale *scale,
			  const struct timesync_clock *timeline, int64_t raw_ns)
{
	return timeline->epoch != scale->timeline_epoch &&
	       timeline->disruptions == scale->timeline_disruptions &&
	       !interval_is_empty(timesync_clock_at(&scale->shown, raw_ns));
}

const struct timesync_clock *scale_show(struct scale *scale,
					const struct timesync_clock *timeline,
					int64_t raw_ns)
{
	const struct interval stamp = timesync_clock_at(timeline, raw_ns);
	const bool has_line =
		scale->held.epoch != 0 && scale->held.epoch == timeline->epoch;
	const bool usable = has_line && !interval_is_empty(stamp) &&
			    stamp.low_ns > 0 && stamp.high_ns < TIME_MAX_NS;

	scale->waiting = !has_line && !interval_is_empty(stamp);
	if (has_line && is_plain(&scale->held)) {
		scale->shown = *timeline;
		scale->shown.disruptions += timeline->steps_back;
		scale->steps = 0;
	} else if (usable) {
		show_shifted(scale, timeline, raw_ns, stamp);
	} else if (may_hold_over(scale, timeline, raw_ns)) {
		scale->shown.quality = TIMESYNC_HOLDOVER;
		return &scale->shown;
	} else {
		show_nothing(scale, timeline, raw_ns);
	}
	scale->timeline_epoch = timeline->epoch;
	scale->timeline_disruptions = timeline->disruptions;
	return &scale->shown;
}
