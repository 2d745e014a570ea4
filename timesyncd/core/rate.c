/* Arithmetic of rate ranges, and the measurement of a mean rate. */
#include "timesyncd/core/rate.h"

#include <sys/param.h>

#include "common/units.h"

/* growth_ppb is how far a clock's present rate may differ from its mean rate.
 * The mean rate counts as measured exactly enough once its range is no wider
 * than growth_ppb / EXACT_PARTS. */
#define EXACT_PARTS 128
/* The mean rate is measured from an earlier sample, the mark. A mark of this
 * age is replaced by a newer sample, because temperature changes a rate within
 * hours. */
#define MARK_LIFE_NS (7200 * NS_PER_SEC)

int64_t rate_nearest_ppb(struct rate_range range, int64_t ppb)
{
	return MIN(MAX(ppb, range.low_ppb), range.high_ppb);
}

int64_t rate_reach_ppb(struct rate_range range, int64_t ppb)
{
	return MAX(ppb - range.low_ppb, range.high_ppb - ppb);
}

struct rate_range rate_hull(struct rate_range a, struct rate_range b)
{
	return (struct rate_range){MIN(a.low_ppb, b.low_ppb),
				   MAX(a.high_ppb, b.high_ppb)};
}

struct rate_range rate_clip(struct rate_range range, int64_t limit_ppb)
{
	struct rate_range limit = rate_within(limit_ppb);

	return (struct rate_range){rate_nearest_ppb(limit, range.low_ppb),
				   rate_nearest_ppb(limit, range.high_ppb)};
}

/* (1 + a)(1 + b) - 1 */
static int64_t join_ppb(int64_t a_ppb, int64_t b_ppb)
{
	return a_ppb + b_ppb + a_ppb * b_ppb / PPB;
}

struct rate_range rate_join(struct rate_range second, struct rate_range third)
{
	third = rate_clip(third, PPB);
	return (struct rate_range){join_ppb(second.low_ppb, third.low_ppb) - 1,
				   join_ppb(second.high_ppb, third.high_ppb) +
					   1};
}

struct rate_range rate_allow(struct rate_range mean, int64_t growth_ppb,
			     int64_t rho_ppb)
{
	struct rate_range range = {mean.low_ppb - growth_ppb,
				   mean.high_ppb + growth_ppb};

	if (growth_ppb >= rho_ppb && rate_meets(mean, rate_within(rho_ppb)))
		return rate_hull(range, rate_within(rho_ppb));
	return range;
}

struct interval rate_age(struct interval v, int64_t age_ns,
			 struct rate_range range)
{
	if (age_ns <= 0)
		return v;
	/* Each end gets 1 ns more, because the division rounds towards zero. */
	return (struct interval){
		units_add_sat(v.low_ns,
			      units_scale_ppb(age_ns, range.low_ppb) - 1),
		units_add_sat(v.high_ns,
			      units_scale_ppb(age_ns, range.high_ppb) + 1)};
}

/* -- the gauge ------------------------------------------------------------- */

static int64_t slope_ppb(int64_t from_ns, int64_t to_ns, int64_t span_ns)
{
	__int128 ppb = ((__int128)to_ns - from_ns) * PPB / span_ns;

	return (int64_t)MIN(MAX(ppb, -PPB), PPB);
}

static struct rate_range mean_between(const struct rate_mark *from,
				      const struct rate_mark *to)
{
	const struct rate_range any = rate_within(RATE_PAIR_MAX_PPB);
	int64_t span_ns = to->at_ns - from->at_ns;

	if (span_ns <= 0)
		return any;

	struct rate_range mean = {
		slope_ppb(from->proven.high_ns, to->proven.low_ns, span_ns) - 1,
		slope_ppb(from->proven.low_ns, to->proven.high_ns, span_ns) + 1,
	};

	return rate_meets(mean, any) ? rate_clip(mean, RATE_PAIR_MAX_PPB) : any;
}

static int64_t width_ns(const struct rate_mark *mark)
{
	return mark->proven.high_ns - mark->proven.low_ns;
}

/* Sets the gauge's range for the mean rate to `mean`. A wider range, as from a
 * slow answer, does not replace a recent narrower one that it overlaps. */
static void offer_mean(struct rate_gauge *gauge, int64_t raw_ns,
		       struct rate_range mean, int64_t exact_ppb)
{
	struct rate_range held = rate_gauge_mean(gauge);

	if (rate_width_ppb(mean) > MAX(rate_width_ppb(held), exact_ppb) &&
	    rate_meets(mean, held) && raw_ns - gauge->mean_at_ns < MARK_LIFE_NS)
		return;
	gauge->measured = true;
	gauge->mean = mean;
	gauge->mean_at_ns = raw_ns;
}

void rate_gauge_add(struct rate_gauge *gauge, int64_t raw_ns,
		    struct interval proven, int64_t growth_ppb)
{
	const struct rate_mark now = {raw_ns, proven};
	int64_t exact_ppb = growth_ppb / EXACT_PARTS;

	if (!gauge->marked) {
		gauge->marked = true;
		gauge->older = gauge->newer = now;
		return;
	}

	struct rate_range longer = mean_between(&gauge->older, &now);
	struct rate_range shorter = mean_between(&gauge->newer, &now);
	bool is_due = rate_width_ppb(shorter) <= exact_ppb ||
		      raw_ns - gauge->newer.at_ns >= MARK_LIFE_NS;

	if (is_due || rate_width_ppb(shorter) <= rate_width_ppb(longer)) {
		gauge->older = gauge->newer;
		longer = shorter;
	}
	offer_mean(gauge, raw_ns, longer, exact_ppb);
	if (is_due || width_ns(&now) < width_ns(&gauge->newer) / 2)
		gauge->newer = now;
}

struct rate_range rate_gauge_mean(const struct rate_gauge *gauge)
{
	return gauge->measured ? gauge->mean : rate_within(RATE_PAIR_MAX_PPB);
}
