/* Builds the published clock: chooses the peer to follow, steers towards that
 * peer's time, and sets the error bound and the quality. */
#include "timesyncd/core/publication.h"

#include <inttypes.h>
#include <math.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/epoch.h"
#include "common/units.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/sigma.h"
#include "timesyncd/core/vote.h"

/* Two estimates that differ by more than this many standard deviations are not
 * combined, because noise does not explain the difference. */
#define AGREE_SIGMAS 3.0
/* The least standard deviation that an estimate is given. Packet timestamps are
 * not more exact than this, even if a fit computes a smaller value. */
#define SIGMA_LEAST_NS 50.0
/* A reference is typically off by this fraction of its proven error, because
 * its path is asymmetric and its own sources err. No exchange can measure that
 * bias. */
#define BIAS_OF_DISTANCE 0.1
/* Noise in the answers of public servers moves the estimate by up to
 * CALM_SIGMAS standard deviations. The published clock follows such a small
 * move slowly, over the time CALM_OF_MEMORY * ensemble_memory_s(). That
 * function returns for how long a measurement stays useful. */
#define CALM_SIGMAS    4.0
#define CALM_OF_MEMORY 0.125

/* Returns the peer's stratum. A node that states none is assumed to measure the
 * leader directly, which is stratum 2. */
static uint32_t stratum_of(const struct peer *peer)
{
	if (reference_is_id(peer->id))
		return 1;
	return peer->clock.stratum != 0 ? peer->clock.stratum : 2;
}

static bool is_better_guide(const struct peer *a, struct interval claim_a,
			    const struct peer *b, struct interval claim_b)
{
	if (stratum_of(a) != stratum_of(b))
		return stratum_of(a) < stratum_of(b);
	return claim_a.high_ns - claim_a.low_ns <
	       claim_b.high_ns - claim_b.low_ns;
}

/* Returns true if our clock may follow this peer in place of the leader, while
 * time packets to the leader are suspiciously slow. The peer must measure the
 * leader directly, and our path to the peer must not be suspicious too. */
static bool may_stand_in(const struct peer *peer)
{
	return !peer->way.on && peer->clock.stratum == 2 &&
	       peer->clock.quality == TIMESYNC_SYNCED;
}

const struct peer *publication_guide(const struct timesync *t, int leader,
				     const struct select_voice *voices,
				     uint32_t agreeing_mask)
{
	uint32_t best = TIMESYNC_PEERS_MAX;
	bool led = leader >= 0 && (agreeing_mask >> leader & 1) != 0;

	if (led && !t->peers[leader].way.on)
		return &t->peers[leader];
	for (uint32_t i = 0; i < t->peer_count; i++) {
		if ((agreeing_mask >> i & 1) == 0 ||
		    (led && !may_stand_in(&t->peers[i])))
			continue;
		if (best == TIMESYNC_PEERS_MAX ||
		    is_better_guide(&t->peers[i], voices[i].claim,
				    &t->peers[best], voices[best].claim))
			best = i;
	}
	if (best == TIMESYNC_PEERS_MAX)
		return led ? &t->peers[leader] : NULL;
	return &t->peers[best];
}

static struct estimate estimate_by(const struct peer *peer, int64_t raw_ns)
{
	return (struct estimate){
		.offset_ns = peer_target_at(peer, raw_ns),
		.drift_ppb = peer_target_drift_ppb(peer),
		.sigma_ns = peer_target_doubt_ns(peer, raw_ns),
	};
}

/* Returns the estimate of the time according to `peer`, which is not the peer
 * that we mainly follow (`guide`). The peer changes its drift every second. So
 * its time is taken as of its last answer, and continued with the guide's
 * drift.
 *
 * The peer has itself only measured the time, which adds an error. That error
 * is assumed to equal the noise of our own measurement of the guide. It leaves
 * out any suspected delay on our path to the guide, because the peer uses
 * another path.
 */
static struct estimate estimate_beside(const struct peer *peer, int64_t raw_ns,
				       const struct peer *guide)
{
	double age_ns = (double)(raw_ns - peer->heard_ns);
	double drift_ppb = peer_target_drift_ppb(guide);
	double here_ns = peer_target_doubt_ns(peer, raw_ns);
	double there_ns = peer_target_sigma_ns(guide, raw_ns);

	return (struct estimate){
		.offset_ns = peer_target_at(peer, peer->heard_ns) +
			     llround(age_ns * drift_ppb / 1e9),
		.drift_ppb = drift_ppb,
		.sigma_ns = sqrt(here_ns * here_ns + there_ns * there_ns),
	};
}

static double variance(const struct estimate *estimate)
{
	return estimate->sigma_ns * estimate->sigma_ns +
	       SIGMA_LEAST_NS * SIGMA_LEAST_NS;
}

struct estimate publication_combine(const struct estimate *estimates,
				    uint32_t count)
{
	const struct estimate *guide = &estimates[0];
	double weight = 0, offset_ns = 0, drift_ppb = 0;

	CHECK(count >= 1);
	for (uint32_t i = 0; i < count; i++) {
		double beside_ns =
			(double)(estimates[i].offset_ns - guide->offset_ns);
		double apart = variance(guide) + variance(&estimates[i]);
		double w = 1 / variance(&estimates[i]);

		if (beside_ns * beside_ns > AGREE_SIGMAS * AGREE_SIGMAS * apart)
			continue;
		weight += w;
		offset_ns += w * beside_ns;
		drift_ppb += w * estimates[i].drift_ppb;
	}
	return (struct estimate){
		.offset_ns = guide->offset_ns + llround(offset_ns / weight),
		.drift_ppb = drift_ppb / weight,
		.sigma_ns = sqrt(1 / weight),
	};
}

static struct estimate estimate_with_bias(const struct peer *peer,
					  int64_t raw_ns)
{
	struct estimate estimate = estimate_by(peer, raw_ns);
	int64_t distance_ns = guard_path_floor_ns(&peer->path) / 2 +
			      peer->claim.witness.dispersion_ns;

	estimate.sigma_ns = sigma_sum_ns(
		estimate.sigma_ns, BIAS_OF_DISTANCE * (double)distance_ns);
	return estimate;
}

/* Returns the combined estimate of all external references that agree. They all
 * measure UTC directly, so `guide`, the best of them, gets no extra weight. The
 * result therefore does not jump when another reference becomes the best. */
static struct estimate estimate_of_references(const struct timesync *t,
					      int64_t raw_ns,
					      const struct peer *guide)
{
	struct estimate all[TIMESYNC_PEERS_MAX] = {
		estimate_with_bias(guide, raw_ns)};
	struct estimate combined;
	uint32_t count = 1;

	for (uint32_t i = 0; i < t->peer_count; i++)
		if (&t->peers[i] != guide && t->peers[i].truechimer &&
		    t->config.peer_gap_ns[i] > 0)
			all[count++] = estimate_with_bias(&t->peers[i], raw_ns);
	combined = publication_combine(all, count);
	combined.sigma_ns = peer_target_doubt_ns(guide, raw_ns);
	/* An estimate that the filter has smoothed, as for a reference clock,
	 * has little noise. A slow slew towards it would only add lag. So set
	 * its sigma to 0, which makes the clock slew fast. */
	if (filter_is_smoothed(&guide->filter))
		combined.sigma_ns = 0;
	return combined;
}

/* Returns the estimate of `guide`, the peer that we mainly follow, combined
 * with those of the other peers that agree. */
static struct estimate estimate_around(const struct timesync *t, int64_t raw_ns,
				       const struct peer *guide)
{
	struct estimate all[TIMESYNC_PEERS_MAX] = {estimate_by(guide, raw_ns)};
	/* The highest stratum of the peers to combine. If `guide` is the leader
	 * (stratum 1), use the peers that measure it directly. Otherwise use no
	 * peer of a higher stratum than `guide`, because that peer might follow
	 * us. */
	uint32_t strata = stratum_of(guide) > 2 ? stratum_of(guide) : 2;
	uint32_t count = 1;

	if (t->config.peer_gap_ns[guide - t->peers] > 0)
		all[0] = estimate_of_references(t, raw_ns, guide);
	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		if (peer == guide || !peer->truechimer ||
		    t->config.peer_gap_ns[i] > 0 || stratum_of(peer) > strata ||
		    peer->clock.quality != TIMESYNC_SYNCED)
			continue;
		all[count] = estimate_beside(peer, raw_ns, guide);
		count++;
	}
	return publication_combine(all, count);
}

static void publish(struct timesync *t, enum timesync_quality quality,
		    const char *why)
{
	static const char *const names[] = {
		[TIMESYNC_UNSYNCED] = "UNSYNCED",
		[TIMESYNC_HOLDOVER] = "HOLDOVER",
		[TIMESYNC_SYNCED] = "SYNCED",
		[TIMESYNC_DISRUPTED] = "DISRUPTED",
	};
	char epoch[EPOCH_NAME_BYTES];

	if (quality != t->clock.quality)
		story(&t->config.story, "clock %s, was %s, epoch %s%s%s",
		      names[quality], names[t->clock.quality],
		      epoch_name(t->epoch.number, epoch), *why ? ": " : "",
		      why);
	t->clock.quality = quality;
	t->clock.epoch = t->epoch.number;
	t->clock.disruptions = t->disruptions;
	t->why = why;
}

void publication_none(struct timesync *t, int64_t raw_ns, const char *why)
{
	t->clock.asof_ns = raw_ns;
	t->clock.void_after_ns = raw_ns;
	t->clock.bound_ns = 0;
	t->clock.growth_ppb = 0;
	t->clock.part_delay_ns = 0;
	t->clock.part_dispersion_ns = 0;
	t->clock.part_drift_ns = 0;
	t->clock.part_unslewed_ns = 0;
	t->clock.stratum = 0;
	if (t->disrupted)
		publish(t, TIMESYNC_DISRUPTED, t->why);
	else
		publish(t, TIMESYNC_UNSYNCED, why);
}

void publication_carried(struct timesync *t, int64_t raw_ns)
{
	int64_t until_ns =
		units_add_sat(t->epoch.leads ? raw_ns : t->majority_ns,
			      t->config.void_after_ns);

	if (raw_ns >= until_ns) {
		publication_none(t, raw_ns, "no leader for void_after");
		return;
	}
	t->clock = (struct timesync_clock){
		.quality = t->clock.quality,
		.asof_ns = raw_ns,
		.offset_ns = t->epoch.offset_ns,
		.void_after_ns = until_ns,
		.stratum = 1,
	};
	if (t->epoch.leads) {
		t->majority_ns = raw_ns;
		if (state_sources(t) >= state_sources_needed(t))
			publish(t, TIMESYNC_SYNCED,
				"this node is the reference");
		else
			publish(t, TIMESYNC_HOLDOVER,
				"fewer sources than min_peers");
	} else {
		publish(t, TIMESYNC_HOLDOVER,
			"deposed: the timeline ends with the next leader");
	}
}

static int64_t clip_into(int64_t v_ns, struct interval within)
{
	if (v_ns < within.low_ns)
		return within.low_ns;
	return v_ns > within.high_ns ? within.high_ns : v_ns;
}

/* The option max_correction limits the clock's corrections in one hour. This
 * function logs one line when that limit is reached, and one when it no longer
 * applies. */
static void tell_budget(struct timesync *t, uint64_t held_back)
{
	bool spent = t->discipline.held_back != held_back;

	if (spent == t->budget_spent)
		return;
	t->budget_spent = spent;
	story(&t->config.story, spent ? "corrections of the last hour have "
					"reached max_correction: slewing less"
				      : "corrections are within "
					"max_correction again");
}

/* Returns true if this server's estimate should come from the joint fit of
 * several servers (ensemble.h). That holds for a public server, and for a
 * server whose route has changed. Other servers are asked often, so their own
 * filter has more points and is more accurate. */
static bool needs_ensemble(const struct timesync *t, uint32_t index)
{
	const struct ensemble_member *member = &t->peers[index].filter.member;

	return member->count >= ENSEMBLE_POINTS_LEAST &&
	       (t->config.peer_public[index] || ensemble_has_detour(member));
}

/* Renews the joint estimate (ensemble.h) of the servers that agree, once in
 * each round of requests. Private servers have no common rounds. For them, a
 * round is as many answers as there are servers in the fit. */
static void fit_servers(struct timesync *t)
{
	struct ensemble_member *members[ENSEMBLE_MEMBERS];
	const struct corridor *guess = NULL;
	uint32_t count = 0, news_count = 0;
	bool changed = false;

	for (uint32_t i = 0; i < t->peer_count; i++)
		if (t->config.peer_public[i] && t->peers[i].misses == 0 &&
		    t->peers[i].schedule.outstanding)
			return;
	for (uint32_t i = 0; i < t->peer_count; i++) {
		struct filter *filter = &t->peers[i].filter;

		if (!t->peers[i].truechimer || count == ENSEMBLE_MEMBERS ||
		    !needs_ensemble(t, i)) {
			filter->member.fitted = false;
			continue;
		}
		members[count++] = &filter->member;
		news_count += filter->member.news_count;
		changed |= !filter->member.fitted ||
			   (t->config.peer_public[i] &&
			    filter->member.news_count > 0);
		if (guess == NULL ||
		    filter->corridor.drift_sigma_ppb < guess->drift_sigma_ppb)
			guess = &filter->corridor;
	}
	if (guess != NULL && (changed || news_count >= count))
		ensemble_fit(members, count, guess->drift_ppb,
			     AGREE_SIGMAS * guess->drift_sigma_ppb);
}

/* Makes the published clock follow small changes of a public server's time
 * slowly. A fast slew after each answer would add noise to the rate of every
 * host. The slew pauses while the server does not answer. Other nodes copy our
 * published rate, slew included, and would otherwise keep that slew for as long
 * as they have no source. */
static void calm_line(struct timesync *t, const struct peer *guide)
{
	const struct ensemble_member *member = &guide->filter.member;
	int64_t interval_ns =
		MIN(polling_interval_ns(t, guide),
		    (member->at_ns - member->points[0].at_ns) / 8);
	double sigma_ns =
		ensemble_sigma_at_ns(member, member->at_ns + interval_ns);
	double calm_s = fmin(CALM_OF_MEMORY * ensemble_memory_s(member),
			     2 * (double)interval_ns / 1e9);

	calm_s = fmax(calm_s, (double)interval_ns / 2e9);
	discipline_calm(&t->discipline, CALM_SIGMAS * sigma_ns,
			guide->misses > 0 ? INFINITY : calm_s);
}

/* Returns an interval that covers the times that our sources publish. It
 * includes each agreeing source whose stratum is no higher than that of
 * `guide`, the peer that we mainly follow. The interval allows for our error in
 * measuring those times, but not for the sources' own error bounds. So a time
 * outside it certainly differs from all those sources, even if somebody delays
 * packets. */
static struct interval span_of_sources(const struct timesync *t, int64_t raw_ns,
				       const struct peer *guide)
{
	struct interval span = {INT64_MAX, INT64_MIN};

	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		if (!peer->truechimer || stratum_of(peer) > stratum_of(guide))
			continue;

		struct interval claim =
			bound_truth_at(&peer->claim.witness, raw_ns, t->rate);
		int64_t inset_ns = peer->clock.bound_ns -
				   units_scale_ppb(raw_ns - peer->heard_ns,
						   t->config.max_slew_ppb);

		span.low_ns = MIN(span.low_ns, claim.low_ns + inset_ns);
		span.high_ns = MAX(span.high_ns, claim.high_ns - inset_ns);
	}
	return span;
}

/* Steers the published clock towards the time estimated from `guide`, the peer
 * that we mainly follow, and from the peers that agree. The target always stays
 * inside the interval that is proven to contain the true time. If `guide` is
 * NULL, the clock keeps its drift. */
static void steer(struct timesync *t, int64_t raw_ns, const struct peer *guide)
{
	struct discipline *d = &t->discipline;
	struct interval truth = bound_truth_at(&t->truth, raw_ns, t->rate);
	struct bound_witness covered = dispute_cover(t, raw_ns);
	uint64_t held_back = d->held_back;

	if (guide != NULL) {
		fit_servers(t);
		if (t->config.peer_public[guide - t->peers] &&
		    guide->filter.member.fitted)
			calm_line(t, guide);
		if (t->epoch.number == REFERENCE_EPOCH &&
		    !guide->filter.two_sided)
			discipline_narrow(d, span_of_sources(t, raw_ns, guide));

		struct estimate target = estimate_around(t, raw_ns, guide);

		discipline_steer(
			d, raw_ns, clip_into(target.offset_ns, truth),
			fmin(fmax(target.drift_ppb, (double)t->rate.low_ppb),
			     (double)t->rate.high_ppb),
			target.sigma_ns);
	} else if (d->started) {
		discipline_coast(d, raw_ns);
	} else {
		discipline_steer(d, raw_ns,
				 truth.low_ns +
					 (truth.high_ns - truth.low_ns) / 2,
				 0, (double)(truth.high_ns - truth.low_ns));
	}

	tell_budget(t, held_back);
	t->clock.asof_ns = raw_ns;
	t->clock.offset_ns = d->offset_ns;
	t->clock.drift_ppb = d->drift_ppb;
	bound_fill(&t->clock, &covered, t->rate);
}

/* Counts the peers that answer, but give no usable time because their own
 * clocks are disrupted too. The caller counts them as agreeing. Otherwise a
 * majority whose clocks jump together, such as virtual machines on a paused
 * host, would wait for one another for ever. */
static uint32_t abstaining(const struct timesync *t)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		count += peer->heard_ns != 0 && !peer->truechimer &&
			 peer->clock.quality == TIMESYNC_DISRUPTED &&
			 schedule_is_reachable(&peer->schedule);
	}
	return count;
}

static bool has_enough(const struct timesync *t, uint32_t sources)
{
	if (t->dispute.open)
		return false;
	if (state_keeps_utc(t))
		return t->utc.backed;
	return sources >= state_sources_needed(t) && vote_is_backed(t);
}

void publication_measured(struct timesync *t, int64_t raw_ns,
			  const struct peer *guide, uint32_t sources,
			  const char *why_not_synced)
{
	/* While no reference backs UTC, keep the rate and follow no peer. If
	 * the nodes followed each other in a circle, they would drift away
	 * together. */
	bool coasts =
		state_keeps_utc(t) && !t->utc.backed && t->discipline.started;

	steer(t, raw_ns, coasts ? NULL : guide);
	if (guide != NULL)
		t->clock.stratum = stratum_of(guide) + 1;

	int64_t void_ns = state_void_at_ns(t);
	int64_t useless_ns = bound_useless_at_ns(&t->clock);

	if (void_ns <= raw_ns) {
		publication_none(t, raw_ns, "no majority for void_after");
		return;
	}
	if (useless_ns <= raw_ns) {
		publication_none(t, raw_ns,
				 t->dispute.open
					 ? why_not_synced
					 : "the bound is beyond one second");
		return;
	}
	t->clock.void_after_ns = void_ns < useless_ns ? void_ns : useless_ns;
	if (!relapse_is_habit(&t->relapse, raw_ns) &&
	    (sources >= state_majority(t) ||
	     (guide != NULL && guide->id == t->epoch.leader &&
	      sources + abstaining(t) >= state_majority(t))))
		t->disrupted = false;
	if (t->disrupted)
		publish(t, TIMESYNC_DISRUPTED, t->why);
	else if (has_enough(t, sources))
		publish(t, TIMESYNC_SYNCED, "");
	else
		publish(t, TIMESYNC_HOLDOVER, why_not_synced);
}
