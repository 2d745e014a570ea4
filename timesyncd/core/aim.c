/* Chooses the time to which the host's system clock is steered (the "aim"). A
 * time is given as a "line": an offset from the raw clock, and a drift. The
 * last line of UTC is kept, to continue it when the references are lost. */
#include "timesyncd/core/aim.h"

#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/evidence.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/state.h"

/* The likely error of the rate that was learnt from UTC. chrony's maxclockerror
 * assumes as much. */
#define RATE_SIGMA_PPB 1000
/* Without UTC, a host can follow the cluster's own time. If that time's rate
 * differs from the learnt rate of UTC by more than this, the node that defines
 * that time has a bad oscillator. */
#define FALLBACK_WRONG_PPB 1000000
/* The rate of UTC against the raw clock is learnt only from measurements that
 * span at least this time. */
#define LEARN_NS (10 * NS_PER_SEC)
/* The root distance (the error) that NTP clients are told while this host has
 * lost UTC and serves another time. Clients accept this distance, but prefer
 * any server that has UTC. */
#define ORPHAN_DISTANCE_NS NS_PER_SEC
/* A published error bound for UTC expires after this time unless it is renewed,
 * because a leap second may follow. */
#define UTC_LIFE_NS (30 * NS_PER_SEC)

static const struct timesync_clock unsynced = {.quality = TIMESYNC_UNSYNCED};

/* Returns true if the core has an interval that certainly contains UTC. After
 * the references have made a large step, this returns false until the step is
 * confirmed and the published clock has followed it. */
static bool has_interval(const struct timesync *t)
{
	return t->epoch.number == REFERENCE_EPOCH && t->has_truth &&
	       t->discipline.started && !t->disrupted &&
	       (!t->utc.wild ||
		timesync_has_bound(&t->clock, t->clock.asof_ns));
}

static bool knows_time(const struct timesync *t, int64_t raw_ns)
{
	return has_interval(t) &&
	       (t->utc.backed || timesync_has_bound(&t->clock, raw_ns));
}

/* Returns the estimate of UTC that the host's system clock should follow. The
 * published clock never goes back, so it may lag far behind a step of the
 * references. In that case the result is moved straight into the interval that
 * certainly contains UTC. */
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

/* Updates aim->utc, the clock whose interval contains UTC. On a host that only
 * follows the nodes, the core stops measuring UTC when those nodes lose it.
 * aim->utc then keeps the last interval, which widens with time. */
static void bound_utc(struct aim *aim, const struct timesync *t)
{
	if (has_interval(t)) {
		aim->utc = line_of_utc(t);
		aim->utc_void_ns = state_void_at_ns(t);
	} else if (t->epoch.number == REFERENCE_EPOCH || !aim->holds ||
		   aim->utc.leap != TIMESYNC_LEAP_NONE) {
		aim->utc = unsynced;
	}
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

/* Saves aim->rate_ppb, whose likely error is sigma_ppb, as the learnt rate of
 * UTC. A noisy rate that does not clearly differ is ignored, so that the first
 * answers after a start do not displace a good rate. */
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

/* Updates aim->dispersion, the saved interval for UTC from which the error for
 * NTP clients is computed. The interval is dropped while a source contradicts
 * our error bound (a dispute), because it may be wrong. It is also dropped
 * during the first few answers: they give a rate, but no reliable error for
 * that rate. */
static void age_for_ntp(struct aim *aim, const struct timesync *t)
{
	if (aim->utc.quality == TIMESYNC_UNSYNCED || t->dispute.open ||
	    (aim->holds &&
	     aim->measured_ns - aim->learning_since_ns < LEARN_NS))
		aim->dispersion.kept = false;
	else if (has_interval(t))
		dispersion_offer(&aim->dispersion, &aim->utc,
				 llround(t->discipline.coast_ppb),
				 rate_sigma_ppb(t));
}

static void follow_utc(struct aim *aim, const struct timesync *t,
		       int64_t raw_ns)
{
	aim->kind = AIM_UTC;
	aim->line = aim->utc;
	aim->proven = true;
	aim->rate_ppb = llround(t->discipline.coast_ppb);
	aim->measured_ns = t->truth.measured_ns;
	aim->sigma_ns =
		llround(t->discipline.sigma_ns) +
		units_scale_ppb(raw_ns - t->majority_ns, RATE_SIGMA_PPB);
	learn_rate(aim, rate_sigma_ppb(t));
	if (aim->has_learnt)
		aim->rate_ppb = aim->learnt_ppb;
	/* Near a leap second, aim->line applies that second gradually. Do not
	 * save the line in aim->held during that time, or the saved copy would
	 * keep a part of the leap second. */
	if (aim->holds &&
	    leap_phase_at(raw_ns + aim->line.offset_ns) != LEAP_FAR)
		return;
	aim->holds = true;
	aim->held = aim->line;
	aim->held.drift_ppb = (int32_t)aim->rate_ppb;
}

/* Sets aim->line to the last estimate of UTC (aim->held), while the references
 * are lost. Applies an announced leap second to that estimate, as the kernel
 * does to its clock. */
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
	aim->kind = AIM_CLUSTER;
	aim->line = fallback->shown;
	aim->proven = !fallback->lost;
	aim->holds &= fallback->lost;
	aim->rate_ppb = shown_rate_ppb(timeline, &fallback->shown);
	aim->measured_ns = fallback->shown.asof_ns;
	aim->sigma_ns = timeline->epoch.carried
				? 0
				: llround(timeline->discipline.sigma_ns);
}

static void follow_foreign(struct aim *aim, const struct timesync *foreign)
{
	aim->kind = AIM_CLUSTER;
	aim->foreign = true;
	aim->line = line_of_utc(foreign);
	aim->rate_ppb = llround(foreign->discipline.coast_ppb);
	aim->measured_ns = foreign->truth.measured_ns;
}

static bool prefers_held(const struct aim *aim, int64_t raw_ns)
{
	return aim->holds && raw_ns - aim->held.asof_ns < AIM_HOLDOVER_NS;
}

static bool takes_shown(const struct aim *aim, const struct timesync *timeline,
			const struct fallback *fallback, int64_t raw_ns)
{
	const struct timesync_clock *shown = &fallback->shown;

	if (shown->epoch == REFERENCE_EPOCH ||
	    !timesync_has_bound(shown, raw_ns))
		return false;
	if (!fallback->lost)
		return true;
	if (aim->has_learnt && llabs(shown_rate_ppb(timeline, shown) -
				     aim->learnt_ppb) > FALLBACK_WRONG_PPB)
		return false;
	return (timeline->peer_count > 0 || aim->has_word) &&
	       !prefers_held(aim, raw_ns);
}

void aim_update(struct aim *aim, const struct layers *layers,
		const struct fallback *fallback, int64_t raw_ns)
{
	const struct timesync *t =
		layers->utc != NULL ? layers->utc : layers->timeline;

	aim->holds &= aim->held.disruptions == t->disruptions;
	aim->proven = aim->foreign = false;
	bound_utc(aim, t);
	age_for_ntp(aim, t);
	if (knows_time(t, raw_ns)) {
		follow_utc(aim, t, raw_ns);
	} else if (layers->foreign != NULL && !prefers_held(aim, raw_ns) &&
		   knows_time(layers->foreign, raw_ns)) {
		follow_foreign(aim, layers->foreign);
	} else if (takes_shown(aim, layers->timeline, fallback, raw_ns)) {
		follow_shown(aim, layers->timeline, fallback);
	} else if (aim->holds && aim->kind == AIM_UTC) {
		hold_over(aim, raw_ns);
	} else {
		aim->kind = AIM_NONE;
		aim->line = unsynced;
	}
}

struct timesync_clock aim_utc(const struct aim *aim, int64_t raw_ns)
{
	struct timesync_clock utc = aim->utc;

	utc.void_after_ns = MIN(aim->utc_void_ns, raw_ns + UTC_LIFE_NS);
	return timesync_has_bound(&utc, raw_ns) ? utc : unsynced;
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

/* Returns a clock that NTP clients get in place of UTC. It shows `time`, with a
 * fixed error bound that is not proven.
 *
 * The result is UNSYNCED if `time` is no plausible date. It is also UNSYNCED
 * while `time` and this host's wall clock are far apart, and it is not yet
 * decided which of them is right.
 */
static struct timesync_clock stand_in(const struct aim *aim,
				      const struct timesync_clock *time,
				      int64_t wall_offset_ns)
{
	if (!evidence_is_date(time->asof_ns + time->offset_ns) ||
	    (aim->wait.ns != 0 && !aim->holds &&
	     llabs(time->offset_ns - wall_offset_ns) > ORPHAN_DISTANCE_NS))
		return unsynced;
	return (struct timesync_clock){
		.quality = time->quality,
		.asof_ns = time->asof_ns,
		.offset_ns = time->offset_ns,
		.drift_ppb = time->drift_ppb,
		.leap = time->leap,
		.bound_ns = ORPHAN_DISTANCE_NS,
		.void_after_ns = time->void_after_ns,
	};
}

static struct timesync_clock stated(const struct aim *aim,
				    struct timesync_clock clock)
{
	if (clock.epoch == REFERENCE_EPOCH)
		clock.stated_ns = dispersion_error_ns(&aim->dispersion, &clock);
	return clock;
}

struct timesync_clock aim_served(const struct aim *aim,
				 const struct fallback *fallback,
				 const struct aim_server *server)
{
	const struct timesync_clock wall = {
		.quality = TIMESYNC_HOLDOVER,
		.asof_ns = fallback->shown.asof_ns,
		.offset_ns = server->wall_offset_ns,
		.void_after_ns = INT64_MAX,
	};
	struct timesync_clock utc = aim->utc;
	const int64_t raw_ns = MAX(utc.asof_ns, aim->line.asof_ns);

	if (aim->is_guess ||
	    (aim->kind != AIM_NONE &&
	     !evidence_is_date(aim->line.asof_ns + aim->line.offset_ns)))
		return unsynced;
	if (aim->kind == AIM_UTC && server->refuses)
		return server->local ? stand_in(aim, &wall, wall.offset_ns)
				     : unsynced;
	if (!aim_is_orphan(aim, fallback))
		return stated(aim, fallback->lost ? utc : fallback->shown);
	if (server->local)
		return stand_in(aim,
				aim->kind != AIM_NONE ? &aim->line
						      : &fallback->shown,
				server->wall_offset_ns);
	/* This host has measured UTC, but follows the cluster's time. If the
	 * two are far apart, the cluster's hosts have refused that UTC. Do not
	 * serve it to NTP clients then. */
	if (interval_is_empty(interval_intersect(
		    timesync_clock_at(&utc, raw_ns),
		    interval_widen(aim_at(aim, raw_ns), ORPHAN_DISTANCE_NS))))
		return unsynced;
	/* Report a root delay above zero. That tells NTP clients that this time
	 * is really UTC, and not the substitute that is served when UTC is
	 * lost. */
	utc.part_delay_ns = MAX(utc.part_delay_ns, 1);
	return stated(aim, utc);
}
