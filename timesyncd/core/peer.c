/* Processes the exchanges with one peer, and derives the interval in which that
 * peer says the time lies (its claim). */
#include "timesyncd/core/peer.h"

#include <math.h>

#include "common/units.h"
#include "timesyncd/core/refclock.h"
#include "timesyncd/core/reference.h"

/* A peer's published clock is ignored if it is older than this (13 days). */
#define CLOCK_AGE_MAX_NS (INT64_C(1) << 50)
/* After a peer's answer has contradicted its earlier ones,
 * peer_just_contradicted() is true for this long. Contradictions within this
 * time are taken to have the same cause. */
#define SAME_CAUSE_NS (5 * NS_PER_SEC)

void peer_init(struct peer *peer, uint32_t id, uint32_t history_size,
	       int32_t drift_ppb, int64_t raw_ns)
{
	*peer = (struct peer){ .id = id, .why = "not asked yet" };
	filter_init(&peer->filter, history_size, drift_ppb);
	guard_path_init(&peer->path);
	schedule_init(&peer->schedule, raw_ns);
}

void peer_forget(struct peer *peer)
{
	filter_clear(&peer->filter);
	peer->doubt_ns = 0;
	peer->claim.valid = false;
	peer->truechimer = false;
	peer->outvoted_ns = 0;
	peer->contradicted_ns = 0;
	peer->relapse = (struct relapse){ 0 };
	peer->why = "not measured since the disruption";
}

static bool is_usable(const struct timesync_clock *clock, int64_t raw_ns)
{
	if (clock->quality != TIMESYNC_SYNCED &&
	    clock->quality != TIMESYNC_HOLDOVER)
		return false;
	return clock->epoch != 0 && raw_ns >= clock->asof_ns &&
	       raw_ns < clock->void_after_ns;
}

/* Returns false if the peer's clock has values that no honest clock has, and
 * that could overflow our sums. A reference's bound is not checked here,
 * because the code that reads the reference limits it. */
static bool is_in_range(const struct peer *peer, int64_t raw_ns)
{
	const struct timesync_clock *clock = &peer->clock;

	return clock->asof_ns > -EXCHANGE_RAW_MAX_NS &&
	       raw_ns - clock->asof_ns < CLOCK_AGE_MAX_NS &&
	       clock->offset_ns > -(INT64_C(1) << 62) &&
	       clock->offset_ns < (INT64_C(1) << 62) &&
	       clock->bound_ns >= 0 &&
	       (clock->bound_ns <= BOUND_MAX_NS || reference_is_id(peer->id)) &&
	       clock->drift_ppb < PPB && clock->drift_ppb > -PPB &&
	       clock->growth_ppb < PPB;
}

/* Returns an interval for the offset that the peer's published clock has when
 * its answer arrives here. The answer left at t3_ns, and travelled for at most
 * elapsed_ns. Meanwhile the offset has drifted, and its error bound has grown.
 */
static struct interval clock_at_t4(const struct timesync_clock *clock,
				   int64_t t3_ns, int64_t elapsed_ns)
{
	int64_t age_ns = t3_ns - clock->asof_ns;
	int64_t pace_ppb = (clock->drift_ppb < 0 ? -(int64_t)clock->drift_ppb :
						   clock->drift_ppb) +
			   clock->growth_ppb;
	int64_t middle_ns = clock->offset_ns +
			    units_scale_ppb(age_ns, clock->drift_ppb);
	int64_t half_ns =
		clock->bound_ns + units_scale_ppb(age_ns, clock->growth_ppb);

	/* The leader's clock defines the cluster's time, so its drift and
	 * growth are 0, and it needs no margin. For other clocks, the elapsed
	 * time is doubled, because the peer's raw clock may run faster than
	 * ours. */
	if (pace_ppb != 0)
		half_ns += units_scale_ppb(2 * elapsed_ns, pace_ppb) + 3;
	return (struct interval){ middle_ns - half_ns, middle_ns + half_ns };
}

/* Returns true if a node has given up its time: the two clocks that it has
 * published contradict each other at its raw time raw_ns. */
static bool has_recanted(const struct timesync_clock *old,
			 const struct timesync_clock *clock, int64_t raw_ns)
{
	const struct interval was = timesync_clock_ends_at(old, raw_ns);

	return !interval_is_empty(was) &&
	       !interval_meets(was, timesync_clock_ends_at(clock, raw_ns));
}

static void take_claim(struct peer *peer,
		       const struct timesync_exchange *exchange,
		       const struct exchange_limits *limits)
{
	const struct timesync_clock *clock = &exchange->server_clock;
	const struct exchange_sample *sample = filter_newest(&peer->filter);
	const struct timesync_clock old = peer->clock;
	const bool had_claim = peer->claim.valid;

	peer->clock = *clock;
	peer->heard_raw_ns = exchange->t3_ns;
	peer->claim.valid = is_usable(clock, exchange->t3_ns) &&
			    is_in_range(peer, exchange->t3_ns);
	if (!peer->claim.valid)
		return;
	if (had_claim && !reference_is_id(peer->id) &&
	    has_recanted(&old, clock, exchange->t3_ns))
		peer->outvoted_ns = 0;

	struct interval raw = filter_interval_at(
		&peer->filter, exchange->t4_ns, limits->rho_ppb);
	struct interval theirs = clock_at_t4(clock, exchange->t3_ns,
					     exchange->t4_ns - exchange->t1_ns);

	peer->claim.epoch = clock->epoch;
	peer->claim.exact = clock->bound_ns == 0 && clock->growth_ppb == 0;
	peer->claim.witness = (struct bound_witness){
		.at_ns = exchange->t4_ns,
		.truth = { raw.low_ns + theirs.low_ns,
			   raw.high_ns + theirs.high_ns },
		.delay_ns = sample->delay_ns,
		.dispersion_ns = 2 * limits->precision_ns +
				 (theirs.high_ns - theirs.low_ns) / 2,
		.measured_ns = exchange->t4_ns,
	};
}

static bool is_new_clock(const struct peer *peer,
			 const struct timesync_exchange *exchange)
{
	return peer->heard_ns != 0 &&
	       (peer->boot != exchange->server_boot ||
		peer->clock.disruptions !=
			exchange->server_clock.disruptions);
}

static void note_contradiction(struct peer *peer, int64_t raw_ns)
{
	peer->contradictions++;
	peer->contradicted_ns = raw_ns;
}

bool peer_just_contradicted(const struct peer *peer, int64_t raw_ns)
{
	return peer->contradicted_ns != 0 &&
	       raw_ns - peer->contradicted_ns < SAME_CAUSE_NS;
}

static void note_tcp(struct peer *peer,
		     const struct timesync_exchange *exchange)
{
	bool fresh = exchange->tcp_age_ns >= 0 &&
		     exchange->tcp_age_ns <= GUARD_TCP_AGE_MAX_NS;

	peer->tcp_rtt_ns = fresh && exchange->tcp_rtt_ns > 0 ?
				   exchange->tcp_rtt_ns :
				   0;
}

/* Returns true if this exchange may update the estimate of the peer's clock.
 * The caller has checked that the exchange is no slower than usual.
 *
 * If the exchange is far slower than TCP, an attacker may be delaying time
 * packets. That could cause an error of doubt_ns. Such an exchange is not used
 * while the existing estimate has a smaller sigma than doubt_ns.
 *
 * The estimate restarts whenever the delaying begins or ends. A fit through
 * both normal and delayed exchanges would mistake the delay for a drift.
 */
static bool trusts_path(struct peer *peer, int64_t delay_ns, int64_t raw_ns)
{
	const struct corridor *corridor = &peer->filter.corridor;
	int64_t doubt_ns = guard_doubt_ns(delay_ns, peer->tcp_rtt_ns);
	int64_t usual_ns = guard_doubt_ns(guard_path_floor_ns(&peer->path),
					  peer->tcp_rtt_ns);

	if (doubt_ns != 0 && peer->doubt_ns == 0 && peer->filter.drift_known &&
	    corridor->upper.count > 0 &&
	    corridor_sigma_at_ns(corridor, raw_ns) < (double)doubt_ns)
		return false;
	if ((doubt_ns != 0) != (peer->doubt_ns != 0))
		filter_estimate_anew(&peer->filter);
	/* Compute the possible error from the fastest recent exchange. Any
	 * delay beyond that exchange's is ordinary queueing. */
	peer->doubt_ns = doubt_ns != 0 && usual_ns != 0 ? usual_ns : doubt_ns;
	return true;
}

/* Returns `limits`, with rho_ppb set to the largest difference that the rates
 * of the peer's clock and ours may have now. */
static struct exchange_limits limits_for(const struct peer *peer,
					 const struct exchange_limits *limits)
{
	struct exchange_limits own = *limits;

	own.rho_ppb =
		rate_reach_ppb(filter_rate(&peer->filter, limits->rho_ppb), 0);
	return own;
}

static enum rfs_err measure_within(const struct exchange_limits *limits,
				   const struct timesync_exchange *exchange,
				   struct exchange_sample *sample)
{
	enum rfs_err err =
		exchange_measure(limits, exchange->t1_ns, exchange->t2_ns,
				 exchange->t3_ns, exchange->t4_ns, sample);

	/* For a reference clock, the "round trip" stands for the error of the
	 * reading. The reading may be older by half of that time, so allow for
	 * the drift since. */
	if (err == RFS_ERR_OK && refclock_is_id(exchange->peer))
		sample->proven.low_ns -=
			units_scale_ppb(sample->delay_ns / 2, limits->rho_ppb);
	return err;
}

/* Computes *sample from the exchange, assuming the peer's measured rate. If the
 * result contradicts the earlier samples, that rate no longer applies. The
 * sample is then computed again, allowing any rate that a clock can have. */
static enum rfs_err measure(const struct peer *peer,
			    const struct timesync_exchange *exchange,
			    const struct exchange_limits *limits,
			    struct exchange_sample *sample)
{
	struct exchange_limits own = limits_for(peer, limits);

	if (limits->utc_at_any_rtt &&
	    exchange->server_clock.epoch == REFERENCE_EPOCH)
		own.max_rtt_ns = REFERENCE_RTT_MAX_NS;
	own.max_rtt_ns += exchange->coarse_ns;
	if (!is_new_clock(peer, exchange) &&
	    measure_within(&own, exchange, sample) == RFS_ERR_OK &&
	    !interval_is_empty(interval_intersect(
		    sample->proven,
		    filter_interval_at(&peer->filter, sample->at_ns,
				       limits->rho_ppb))))
		return RFS_ERR_OK;
	own.rho_ppb = RATE_PAIR_MAX_PPB;
	return measure_within(&own, exchange, sample);
}

enum peer_verdict peer_take(struct peer *peer,
			    const struct timesync_exchange *exchange,
			    const struct exchange_limits *limits,
			    int64_t trust_since_ns, int64_t raw_ns,
			    struct interval *held, struct interval *met)
{
	enum peer_verdict verdict = PEER_TAKEN;
	struct exchange_sample sample;
	enum rfs_err err = measure(peer, exchange, limits, &sample);

	trust_since_ns -= exchange->coarse_ns;
	if (err != RFS_ERR_OK || exchange->t1_ns < trust_since_ns ||
	    exchange->t4_ns > raw_ns || exchange->t4_ns < peer->heard_ns) {
		peer->rejected++;
		peer->why = err == RFS_ERR_TIMEDOUT ?
				    "answers slower than max_rtt" :
				    "its time stamps contradict each other";
		return PEER_REFUSED;
	}

	if (is_new_clock(peer, exchange)) {
		filter_clear(&peer->filter);
		verdict = PEER_RESTARTED;
	}
	peer->filter.two_sided = refclock_is_id(peer->id);
	peer->boot = exchange->server_boot;
	peer->heard_ns = exchange->t4_ns;
	peer->party.recalled = false;

	note_tcp(peer, exchange);
	peer->delay_ns = sample.delay_ns;
	peer->stance = exchange->server_hears;
	peer->coarse_ns = exchange->coarse_ns;
	peer->doubted += guard_doubt_ns(sample.delay_ns, peer->tcp_rtt_ns) != 0;
	(void)guard_doubt_watch(&peer->way, sample.delay_ns, peer->tcp_rtt_ns);

	bool steers = guard_path_admits(&peer->path, sample.delay_ns, raw_ns) &&
		      trusts_path(peer, sample.delay_ns, raw_ns);

	peer->withheld += !steers;
	if (!filter_add(&peer->filter, &sample, limits->rho_ppb, steers, held,
			met)) {
		note_contradiction(peer, raw_ns);
		verdict = PEER_CONTRADICTED;
	}
	take_claim(peer, exchange, limits);
	return verdict;
}

enum peer_verdict peer_refine(struct peer *peer,
			      const struct timesync_exchange *exchange,
			      const struct exchange_limits *limits,
			      int64_t trust_since_ns, int64_t raw_ns,
			      struct interval *held, struct interval *met)
{
	const struct exchange_sample *newest = filter_newest(&peer->filter);
	struct exchange_sample sample;

	if (peer->party.recalled ||
	    measure(peer, exchange, limits, &sample) != RFS_ERR_OK ||
	    exchange->t1_ns < trust_since_ns || newest == NULL ||
	    exchange->t4_ns != newest->at_ns || is_new_clock(peer, exchange))
		return PEER_REFUSED;
	peer->refined++;

	bool steers = guard_path_allows(&peer->path, sample.delay_ns) &&
		      trusts_path(peer, sample.delay_ns, raw_ns);
	bool agrees = filter_add(&peer->filter, &sample, limits->rho_ppb,
				 steers, held, met);

	take_claim(peer, exchange, limits);
	if (agrees)
		return PEER_TAKEN;
	note_contradiction(peer, raw_ns);
	return PEER_CONTRADICTED;
}

enum peer_verdict peer_take_served(struct peer *peer,
				   const struct timesync_exchange *exchange,
				   const struct exchange_limits *limits,
				   int64_t trust_since_ns, int64_t raw_ns,
				   struct interval *held, struct interval *met)
{
	const struct exchange_sample *newest = filter_newest(&peer->filter);
	struct exchange_sample sample;
	struct exchange_limits own = limits_for(peer, limits);

	if (exchange_measure_served(&own, exchange->t1_ns, exchange->t2_ns,
				    exchange->t3_ns, exchange->t4_ns,
				    &sample) != RFS_ERR_OK ||
	    exchange->t2_ns < trust_since_ns || exchange->t3_ns > raw_ns ||
	    newest == NULL || sample.at_ns < newest->at_ns ||
	    is_new_clock(peer, exchange))
		return PEER_REFUSED;

	bool steers = guard_path_admits(&peer->path, sample.delay_ns, raw_ns) &&
		      trusts_path(peer, sample.delay_ns, raw_ns);

	peer->served++;
	if (filter_add(&peer->filter, &sample, limits->rho_ppb, steers, held,
		       met))
		return PEER_TAKEN;
	note_contradiction(peer, raw_ns);
	return PEER_CONTRADICTED;
}

bool peer_bears_witness(const struct peer *peer, uint64_t epoch, int64_t raw_ns)
{
	/* Also require a recent answer. We ask at most max_peers peers, and a
	 * peer that we no longer ask never becomes unreachable. */
	return peer->claim.valid && peer->claim.epoch == epoch &&
	       schedule_is_reachable(&peer->schedule) &&
	       raw_ns - peer->heard_ns <= peer->schedule.patience_ns;
}

int64_t peer_target_at(const struct peer *peer, int64_t raw_ns)
{
	int64_t since_ns = raw_ns - peer->heard_ns;
	/* The age of the peer's published clock, converted to the peer's own
	 * raw time. */
	int64_t age_ns =
		peer->heard_raw_ns - peer->clock.asof_ns + since_ns +
		units_scale_ppb(since_ns,
				llround(filter_drift_ppb(&peer->filter)));

	return filter_offset_at(&peer->filter, raw_ns) +
	       peer->clock.offset_ns +
	       units_scale_ppb(age_ns, peer->clock.drift_ppb);
}

double peer_target_drift_ppb(const struct peer *peer)
{
	double raw_ppb = filter_drift_ppb(&peer->filter);

	return raw_ppb + peer->clock.drift_ppb * (1 + raw_ppb / 1e9);
}

double peer_target_sigma_ns(const struct peer *peer, int64_t raw_ns)
{
	return filter_sigma_at_ns(&peer->filter, raw_ns);
}

double peer_target_doubt_ns(const struct peer *peer, int64_t raw_ns)
{
	double sigma_ns = peer_target_sigma_ns(peer, raw_ns);
	double doubt_ns = (double)peer->doubt_ns;

	return sqrt(sigma_ns * sigma_ns + doubt_ns * doubt_ns);
}
