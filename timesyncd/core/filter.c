/* Keeps the last time exchanges with one peer. The intersection of their
 * intervals bounds the peer's clock offset, and a statistical fit (corridor.h)
 * estimates it. */
#include "timesyncd/core/filter.h"

#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"

/* The likely difference of two crystals' rates before it is measured, and the
 * likely change of that difference after it was measured. */
#define UNKNOWN_SPREAD_PPB  50000.0
#define MEASURED_SPREAD_PPB 1000.0
/* The estimator for symmetric noise (smoother.h) is used only once it has this
 * many samples. It has no prior, so its first drifts are far off. */
#define SMOOTHED_POINTS_LEAST 32u

/* Returns how many exchanges the estimator (corridor.h) keeps, if the filter
 * keeps `capacity` samples for its error bound. The estimator needs more,
 * because only the few exchanges without queueing delay decide its fit. Beyond
 * about 50, further ones add little, and each costs time in every fit. */
#define POINTS_FOR(capacity) MIN(5 * (capacity) - 2, (capacity) + 38)

_Static_assert(POINTS_FOR(FILTER_HISTORY_MAX) <= CORRIDOR_POINTS, "they fit");

static void start_corridor(struct filter *filter, double drift_ppb,
			   double spread_ppb)
{
	corridor_init(&filter->corridor, drift_ppb, spread_ppb);
	filter->corridor.capacity = POINTS_FOR(filter->capacity);
	filter->member = (struct ensemble_member){0};
}

void filter_init(struct filter *filter, uint32_t capacity,
		 double prior_drift_ppb)
{
	*filter = (struct filter){ .capacity = capacity };
	if (filter->capacity < 1)
		filter->capacity = 1;
	if (filter->capacity > FILTER_HISTORY_MAX)
		filter->capacity = FILTER_HISTORY_MAX;
	start_corridor(filter, prior_drift_ppb, UNKNOWN_SPREAD_PPB);
}

void filter_clear(struct filter *filter)
{
	double drift_ppb = filter_drift_ppb(filter);
	bool known = filter->drift_known, two_sided = filter->two_sided;

	filter_init(filter, filter->capacity, drift_ppb);
	filter->drift_known = known;
	filter->two_sided = two_sided;
	filter_estimate_anew(filter);
}

void filter_estimate_anew(struct filter *filter)
{
	start_corridor(filter, filter_drift_ppb(filter),
		       filter->drift_known ? MEASURED_SPREAD_PPB
					   : UNKNOWN_SPREAD_PPB);
	filter->tracker.on = false;
}

void filter_expect_drift(struct filter *filter, double drift_ppb)
{
	start_corridor(filter, drift_ppb, MEASURED_SPREAD_PPB);
	filter->drift_known = true;
	filter->tracker.on = false;
}

/* Returns the i-th newest sample; i = 0 is the newest. */
static const struct exchange_sample *sample_back(const struct filter *filter,
						 uint32_t i)
{
	uint32_t capacity = filter->capacity;

	return &filter->ring[(filter->next_index + capacity - 1 - i) %
			     capacity];
}

const struct exchange_sample *filter_newest(const struct filter *filter)
{
	return filter->count > 0 ? sample_back(filter, 0) : NULL;
}

const struct exchange_sample *filter_best(const struct filter *filter)
{
	const struct exchange_sample *best = filter_newest(filter);

	for (uint32_t i = 1; i < filter->count; i++) {
		const struct exchange_sample *s = sample_back(filter, i);

		if (s->delay_ns < best->delay_ns)
			best = s;
	}
	return best;
}

struct rate_range filter_mean_rate(const struct filter *filter)
{
	return rate_gauge_mean(&filter->gauge);
}

struct rate_range filter_rate(const struct filter *filter, int64_t rho_ppb)
{
	return rate_allow(filter_mean_rate(filter), rho_ppb, rho_ppb);
}

struct interval filter_interval_at(const struct filter *filter, int64_t raw_ns,
				   int64_t rho_ppb)
{
	struct interval all = { .low_ns = INT64_MAX, .high_ns = INT64_MIN };
	struct rate_range rate = filter_rate(filter, rho_ppb);

	if (filter->count == 0)
		return all;
	all = exchange_proven_at(sample_back(filter, 0), raw_ns, rate);
	for (uint32_t i = 1; i < filter->count; i++)
		all = interval_intersect(
			all, exchange_proven_at(sample_back(filter, i), raw_ns,
						rate));
	return all;
}

/* Passes a sample to the estimators of offset and drift. corridor_add() gets
 * the one-way measurement of each direction, dated at the middle of the
 * exchange. */
static void measure(struct filter *filter, const struct exchange_sample *sample)
{
	int64_t half_ns = sample->delay_ns / 2;
	/* The estimator merges exchanges that lie within merge_ns, and keeps
	 * only their fastest packets. To tell which packet was fastest, it must
	 * know the drift roughly. Until it does, a merge_ns of 1 turns merging
	 * off. */
	int64_t merge_ns =
		filter->corridor.drift_sigma_ppb > 2 * UNKNOWN_SPREAD_PPB
			? 1
			: FILTER_BURST_NS;

	if (!corridor_add(&filter->corridor, sample->middle_ns,
			  sample->offset_ns + half_ns,
			  sample->offset_ns - half_ns, merge_ns))
		filter->surprised = true;
	tracker_follow(&filter->tracker, &filter->corridor);
	if (filter->two_sided)
		smoother_add(&filter->smoother, sample->middle_ns,
			     sample->offset_ns);
}

/* Merges a sample into the last one of the same burst of requests. Both
 * intervals contain the true offset, so their intersection does too. The
 * exchange with the smaller delay gives the estimate. */
static void merge(struct exchange_sample *last,
		  const struct exchange_sample *sample, struct rate_range rate)
{
	last->proven = interval_intersect(
		exchange_proven_at(last, sample->at_ns, rate),
		sample->proven);
	last->at_ns = sample->at_ns;
	if (sample->delay_ns <= last->delay_ns) {
		last->delay_ns = sample->delay_ns;
		last->offset_ns = sample->offset_ns;
	}
}

static void append(struct filter *filter, const struct exchange_sample *sample,
		   int64_t rho_ppb)
{
	uint32_t last = (filter->next_index + filter->capacity - 1) %
			filter->capacity;

	if (filter->count > 0 &&
	    sample->at_ns - filter->ring[last].at_ns < FILTER_BURST_NS) {
		merge(&filter->ring[last], sample, filter_rate(filter, rho_ppb));
		return;
	}
	filter->in_a_row++;
	filter->ring[filter->next_index] = *sample;
	filter->next_index = (filter->next_index + 1) % filter->capacity;
	if (filter->count < filter->capacity)
		filter->count++;
}

void filter_keep_newest(struct filter *filter)
{
	const struct exchange_sample *newest = filter_newest(filter);

	if (newest == NULL)
		return;
	filter->count = 1;
	filter->in_a_row = 1;
	filter->gauge = (struct rate_gauge){0};
	rate_gauge_add(&filter->gauge, newest->at_ns, newest->proven, 0);
}

/* Adds a sample to the measurement of the peer's rate, which narrows the range
 * of possible rates. The stored samples may then contradict each other, because
 * a clock step was hidden by the wider range. In that case only this sample is
 * kept, and the rate is measured again. */
static void gauge_rate(struct filter *filter,
		       const struct exchange_sample *sample, int64_t rho_ppb)
{
	rate_gauge_add(&filter->gauge, sample->at_ns, sample->proven, rho_ppb);
	if (interval_is_empty(filter_interval_at(filter, sample->at_ns, rho_ppb)))
		filter_keep_newest(filter);
}

/* Corrects the drift estimator (filter->corridor) by `mean`, the proven range
 * of the peer's rate. The estimator starts from an assumed range of drifts, its
 * prior. If the prior is only the default for an ordinary crystal, it is
 * widened until it reaches `mean`. If the estimated drift lies outside `mean`,
 * the estimator starts again from `mean`. */
static void correct_prior(struct filter *filter, int64_t rho_ppb)
{
	struct rate_range mean = filter_mean_rate(filter);
	int64_t drift_ppb = llround(filter->corridor.drift_ppb);
	double half_ppb = (double)rate_width_ppb(mean) / 2;
	int64_t prior_ppb = llround(filter->corridor.prior_drift_ppb);

	if (filter->corridor.prior_spread_ppb >= UNKNOWN_SPREAD_PPB &&
	    (double)llabs(rate_nearest_ppb(mean, prior_ppb) - prior_ppb) >
		    filter->corridor.prior_spread_ppb)
		filter->corridor.prior_spread_ppb =
			(double)rate_reach_ppb(mean, prior_ppb);
	if (llabs(rate_nearest_ppb(mean, drift_ppb) - drift_ppb) <= rho_ppb)
		return;
	corridor_init(&filter->corridor, (double)mean.low_ppb + half_ppb,
		      MAX(half_ppb, UNKNOWN_SPREAD_PPB));
	filter->corridor.capacity = POINTS_FOR(filter->capacity);
	filter->tracker.on = false;
}

bool filter_add(struct filter *filter, const struct exchange_sample *sample,
		int64_t rho_ppb, bool steers, struct interval *held,
		struct interval *met)
{
	bool agrees = true;

	CHECK(filter->count == 0 ||
	      sample->at_ns >= filter_newest(filter)->at_ns);
	*met = sample->proven;
	*held = filter_interval_at(filter, sample->at_ns, rho_ppb);
	if (filter->count > 0 &&
	    interval_is_empty(interval_intersect(*held, *met))) {
		agrees = false;
		filter_clear(filter);
	}
	append(filter, sample, rho_ppb);
	if (filter->of_server)
		ensemble_add(&filter->member, sample, !steers);
	gauge_rate(filter, sample, rho_ppb);
	correct_prior(filter, rho_ppb);
	if (steers || filter->corridor.upper.count == 0)
		measure(filter, sample);
	filter->drift_known =
		filter->corridor.drift_sigma_ppb <= MEASURED_SPREAD_PPB;
	return agrees;
}

bool filter_is_smoothed(const struct filter *filter)
{
	return filter->smoother.count >= SMOOTHED_POINTS_LEAST;
}

int64_t filter_offset_at(const struct filter *filter, int64_t raw_ns)
{
	if (filter_is_smoothed(filter))
		return smoother_offset_at(&filter->smoother, raw_ns);
	if (filter->member.fitted)
		return ensemble_offset_at(&filter->member, raw_ns);
	if (filter->tracker.on)
		return tracker_offset_at(&filter->tracker, raw_ns);
	return corridor_offset_at(&filter->corridor, raw_ns);
}

double filter_drift_ppb(const struct filter *filter)
{
	if (filter_is_smoothed(filter))
		return smoother_drift_ppb(&filter->smoother);
	if (filter->member.fitted)
		return filter->member.drift_ppb;
	if (filter->tracker.on)
		return tracker_drift_ppb(&filter->tracker);
	return filter->corridor.drift_ppb;
}

double filter_sigma_at_ns(const struct filter *filter, int64_t raw_ns)
{
	if (filter->member.fitted)
		return ensemble_sigma_at_ns(&filter->member, raw_ns);
	return corridor_sigma_at_ns(&filter->corridor, raw_ns);
}

double filter_drift_sigma_ppb(const struct filter *filter)
{
	return filter->member.fitted ? filter->member.drift_sigma_ppb
				     : filter->corridor.drift_sigma_ppb;
}
