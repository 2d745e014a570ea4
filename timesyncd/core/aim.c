/* Chooses the line for the host's clock, and keeps the last one of UTC. */
#include "timesyncd/core/aim.h"

#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "timesyncd/core/reference.h"
#include "timesyncd/core/state.h"

/* 2024. An earlier timeline began on a host that has lost its date. */
#define TIME_LEAST_NS (INT64_C(1704067200) * NS_PER_SEC)
/* The likely error of a learnt rate; chrony's maxclockerror assumes as much. */
#define RATE_SIGMA_PPB 1000
/* A fall-back this far from the learnt rate has a bad oscillator behind it. */
#define FALLBACK_WRONG_PPB 1000000
/* A rate is learnt from measurements that span this long. */
#define LEARN_NS (10 * NS_PER_SEC)
/* Clients accept this root distance, and prefer any server that has UTC. */
#define LOCAL_DISTANCE_NS NS_PER_SEC

static bool has_bound(const struct timesync_clock *clock, int64_t raw_ns)
{
	return !interval_is_empty(timesync_clock_at(clock, raw_ns));
}

static bool knows_utc(const struct timesync *t, int64_t raw_ns)
{
	return t->epoch.number == REFERENCE_EPOCH && t->has_truth &&
	       t->discipline.started && !t->disrupted && !t->utc.wild &&
	       (t->utc.backed || has_bound(&t->clock, raw_ns));
}

/* The published line never goes back, so it may lag far behind a step of the
 * references. The host's clock goes straight to the proven interval. */
static struct timesync_clock line_of_utc(const struct timesync *t)
{
	const struct discipline *d = &t->discipline;
	const struct interval truth =
		bound_truth_at(&t->truth, t->clock.asof_ns, t->rate);
	const int64_t offset_ns = discipline_offset_at(d, t->clock.asof_ns);
	const struct bound_witness covered = dispute_cover(t, t->clock.asof_ns);
	struct timesync_clock line = t->clock;

	line.quality = TIMESYNC_HOLDOVER;
	line.void_after_ns = INT64_MAX;
	line.offset_ns = offset_ns;
	line.drift_ppb = d->drift_ppb;
	if (d->catching_up) {
		line.offset_ns =
			MIN(MAX(offset_ns, truth.low_ns), truth.high_ns);
		line.drift_ppb = (int32_t)lround(d->coast_ppb);
	}
	bound_fill(&line, &covered, t->rate);
	return line;
}

static int64_t rate_sigma_ppb(const struct timesync *t)
{
	double least_ppb = PPB;

	for (uint32_t i = 0; i < t->peer_count; i++)
		if (t->peers[i].id == t->pace.master)
			least_ppb = fmin(
				least_ppb,
				filter_drift_sigma_ppb(&t->peers[i].filter));
	return llround(least_ppb);
}

/* The first noisy answers after a start must not displace a good rate. */
static void learn_rate(struct aim *aim, int64_t sigma_ppb)
{
	if (!aim->holds)
		aim->learning_since_ns = aim->measured_ns;
	if (aim->measured_ns - aim->learning_since_ns < LEARN_NS)
		return;
	if (aim->has_learnt &&
	    sigma_ppb > MAX(aim->learnt_sigma_ppb, RATE_SIGMA_PPB) &&
	    llabs(aim->rate_ppb - aim->learnt_ppb) <= 3 * sigma_ppb)
		return;
	aim->has_learnt = true;
	aim->learnt_ppb = aim->rate_ppb;
	aim->learnt_sigma_ppb = sigma_ppb;
}

static void follow_utc(struct aim *aim, const struct timesync *t,
		       int64_t raw_ns)
{
	aim->kind = AIM_UTC;
	aim->line = line_of_utc(t);
	aim->proven = true;
	aim->rate_ppb = llround(t->discipline.coast_ppb);
	aim->measured_ns = t->truth.measured_ns;
	aim->sigma_ns =
		llround(t->discipline.sigma_ns) +
		units_scale_ppb(raw_ns - t->majority_ns, RATE_SIGMA_PPB);
	learn_rate(aim, rate_sigma_ppb(t));
	if (aim->has_learnt)
		aim->rate_ppb = aim->learnt_ppb;
	/* The line spreads a leap second, and a part of one must not stay. */
	if (aim->holds &&
	    leap_phase_at(raw_ns + aim->line.offset_ns) != LEAP_FAR)
		return;
	aim->holds = true;
	aim->held = aim->line;
	aim->held.drift_ppb = (int32_t)aim->rate_ppb;
}

/* The held line makes an announced leap second, as the kernel does. */
static void hold_over(struct aim *aim, int64_t raw_ns)
{
	struct timesync_clock *held = &aim->held;
	const struct interval now = timesync_clock_at(held, raw_ns);

	if (held->leap != TIMESYNC_LEAP_NONE &&
	    leap_midnight_ns(now.low_ns + (now.high_ns - now.low_ns) / 2) ==
		    0) {
		held->offset_ns += held->leap == TIMESYNC_LEAP_INSERT
					   ? -NS_PER_SEC
					   : NS_PER_SEC;
		held->leap = TIMESYNC_LEAP_NONE;
	}
	aim->kind = AIM_HOLDOVER;
	aim->line = *held;
}

static int64_t shown_rate_ppb(const struct timesync *timeline,
			      const struct timesync_clock *shown)
{
	const struct discipline *d = &timeline->discipline;

	if (timeline->epoch.carried)
		return shown->drift_ppb;
	return shown->drift_ppb - (d->drift_ppb - llround(d->coast_ppb));
}

static void follow_shown(struct aim *aim, const struct timesync *timeline,
			 const struct fallback *fallback)
{
	aim->kind = fallback->lost ? AIM_FALLBACK : AIM_CLUSTER;
	aim->line = fallback->shown;
	aim->proven = !fallback->lost;
	aim->rate_ppb = shown_rate_ppb(timeline, &fallback->shown);
	aim->sigma_ns = timeline->epoch.carried
				? 0
				: llround(timeline->discipline.sigma_ns);
}

static bool is_plausible(const struct timesync_clock *clock)
{
	return clock->asof_ns + clock->offset_ns >= TIME_LEAST_NS;
}

/* Sources of an earlier release do not announce their fall-back. It differs
 * from a cluster without a reference only in that it is never SYNCED. */
static bool takes_shown(struct aim *aim, const struct timesync *timeline,
			const struct fallback *fallback, int64_t raw_ns)
{
	const struct timesync_clock *shown = &fallback->shown;

	if (shown->epoch == REFERENCE_EPOCH || !has_bound(shown, raw_ns))
		return false;
	if (!fallback->lost) {
		aim->was_synced |= shown->quality == TIMESYNC_SYNCED;
		aim->holds &= !aim->was_synced;
		return aim->was_synced;
	}
	if (aim->has_learnt && llabs(shown_rate_ppb(timeline, shown) -
				     aim->learnt_ppb) > FALLBACK_WRONG_PPB)
		return false;
	return timeline->peer_count > 0 && is_plausible(shown) &&
	       (!aim->holds || raw_ns - aim->held.asof_ns >= AIM_HOLDOVER_NS);
}

void aim_update(struct aim *aim, const struct layers *layers,
		const struct fallback *fallback, int64_t raw_ns)
{
	const struct timesync *t =
		layers->utc != NULL ? layers->utc : layers->timeline;

	aim->holds &= aim->held.disruptions == t->disruptions;
	aim->proven = false;
	if (aim->fell_back_ns == 0 && fallback->lost &&
	    has_bound(&fallback->shown, raw_ns))
		aim->fell_back_ns = raw_ns;
	aim->voted = aim->fell_back_ns != 0 &&
		     raw_ns - aim->fell_back_ns >= AIM_VOTE_NS;
	if (knows_utc(t, raw_ns)) {
		follow_utc(aim, t, raw_ns);
	} else if (takes_shown(aim, layers->timeline, fallback, raw_ns)) {
		follow_shown(aim, layers->timeline, fallback);
	} else if (aim->holds && aim_is_utc(aim)) {
		hold_over(aim, raw_ns);
	} else {
		aim->kind = AIM_NONE;
		aim->line = (struct timesync_clock){0};
	}
}

struct interval aim_at(const struct aim *aim, int64_t raw_ns)
{
	return timesync_clock_at(&aim->line, raw_ns);
}

bool aim_shift(const struct aim *aim, const struct layers *layers,
	       int64_t raw_ns, struct shiftline *line)
{
	const struct interval stamp =
		timesync_clock_at(&layers->timeline->clock, raw_ns);
	const int32_t ppb = (int32_t)aim->learnt_ppb;
	int64_t shift_ns = 0;

	if (layers->utc == NULL || layers->timeline->peer_count > 0 ||
	    !aim->has_learnt || interval_is_empty(stamp))
		return false;
	if (aim->holds && aim->held.disruptions == layers->utc->disruptions)
		shift_ns = raw_ns + aim->held.offset_ns - stamp.low_ns +
			   units_scale_ppb(raw_ns - aim->held.asof_ns, ppb);
	*line = (struct shiftline){
		.serial = line->serial + 1,
		.origin_ts_ns = stamp.low_ns,
		.origin_ns = shift_ns,
		.bend_ts_ns = {stamp.low_ns, stamp.low_ns},
		.rate_ppb = {ppb, ppb, ppb},
	};
	return true;
}

struct timesync_clock aim_served(const struct aim *aim,
				 const struct fallback *fallback,
				 int64_t wall_offset_ns)
{
	const struct timesync_clock *served =
		fallback->lost && aim->kind != AIM_NONE ? &aim->line
							: &fallback->shown;

	if (!aim_serves_local(aim, fallback))
		return *served;
	if (!is_plausible(served) ||
	    (!aim->voted && !aim->holds &&
	     llabs(served->offset_ns - wall_offset_ns) > LOCAL_DISTANCE_NS))
		return (struct timesync_clock){.quality = TIMESYNC_UNSYNCED};
	return (struct timesync_clock){
		.quality = served->quality,
		.asof_ns = served->asof_ns,
		.offset_ns = served->offset_ns,
		.drift_ppb = served->drift_ppb,
		.leap = served->leap,
		.bound_ns = LOCAL_DISTANCE_NS,
		.void_after_ns = served->void_after_ns,
	};
}
