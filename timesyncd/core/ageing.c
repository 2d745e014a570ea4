/* Computes t->rate, the range of rates that the cluster's time may have against
 * our raw clock. The range comes from our own measurement, or from a majority
 * of the time sources. */
#include "timesyncd/core/ageing.h"

#include <sys/param.h>

#include "timesyncd/core/marzullo.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/state.h"
#include "timesyncd/core/vote.h"

#define CONFIRMING_ANSWERS 3

/* Returns how far a clock's rate may differ from its measured mean, in ppb.
 * raftd's leases may rely on this clock's error bound, and their safety must
 * not depend on a measurement. For such a clock the result is always rho_ppb,
 * the limit that the option max_rate_ppm sets. */
static int64_t growth_ppb(const struct timesync *t)
{
	if (t->config.growth_ppb == 0 ||
	    (t->config.has_leases && t->epoch.number != REFERENCE_EPOCH))
		return t->limits.rho_ppb;
	return exchange_effective_rho_ppb(t->config.growth_ppb);
}

static struct rate_range allow(const struct timesync *t, struct rate_range mean)
{
	return rate_allow(mean, growth_ppb(t),
			  exchange_effective_rho_ppb(t->config.max_rate_ppb));
}

static void choose_range(struct timesync *t)
{
	struct rate_range own = allow(t, rate_gauge_mean(&t->ageing.gauge));
	struct rate_range derived = t->ageing.derived;

	if (t->ageing.stage == AGEING_TENTATIVE)
		own = rate_hull(own, rate_within(t->limits.rho_ppb));
	if (!rate_meets(own, derived))
		own = rate_hull(own, derived);
	else if (rate_width_ppb(derived) < rate_width_ppb(own))
		own = derived;
	t->rate = rate_clip(own, t->epoch.number == REFERENCE_EPOCH
					 ? RATE_UTC_MAX_PPB
					 : RATE_PAIR_MAX_PPB);
}

void ageing_forget(struct timesync *t)
{
	t->ageing = (struct ageing){.derived = rate_within(RATE_PAIR_MAX_PPB)};
	choose_range(t);
}

void ageing_doubt(struct timesync *t)
{
	if (t->ageing.stage == AGEING_TENTATIVE)
		t->ageing.gauge = (struct rate_gauge){0};
}

void ageing_measure(struct timesync *t)
{
	rate_gauge_add(&t->ageing.gauge, t->truth.at_ns, t->truth.truth,
		       growth_ppb(t));
	choose_range(t);
}

/* -- the sources' rates ---------------------------------------------------- */

struct ballot {
	/* one range of rates for each source, in ppb */
	struct interval votes[TIMESYNC_PEERS_MAX];
	uint32_t count;
};

static void cast(struct ballot *ballot, struct rate_range range)
{
	ballot->votes[ballot->count++] =
		(struct interval){range.low_ppb, range.high_ppb};
}

/* Sets *range to the rates that a majority of `voters` may accept. Returns
 * false if there is no such rate, or if too few have voted to rule one out. */
static bool count_ballot(const struct ballot *ballot, uint32_t voters,
			 struct rate_range *range)
{
	struct interval got = marzullo_possible(ballot->votes, ballot->count,
						MAX(voters, ballot->count));

	*range = (struct rate_range){got.low_ns, got.high_ns};
	return !interval_is_empty(got) && got.low_ns != MARZULLO_ANY.low_ns;
}

/* Returns the possible rates of cluster time against our raw clock, according
 * to one node. Two rates are combined: that node's raw clock against ours, and
 * the drift that the node publishes. Both that node and we allow for a change
 * of rate (growth_ppb). Only the larger allowance applies, not their sum. */
static struct rate_range rate_by_node(const struct timesync *t,
				      const struct peer *peer)
{
	const struct timesync_clock *clock = &peer->clock;
	int64_t spare_ppb = MAX(clock->growth_ppb - growth_ppb(t), 0);

	return allow(t, rate_join(filter_mean_rate(&peer->filter),
				  (struct rate_range){
					  clock->drift_ppb - spare_ppb,
					  clock->drift_ppb + spare_ppb}));
}

/* Sets *range to the rates on which most external references (such as NTP
 * servers) agree. Returns false if there is no majority. A reference may be
 * slewing its clock, so its rate may be wrong. Therefore the range is widened
 * to include all rates that are within rho_ppb of our own oscillator.
 * References that have fallen silent may accept any rate, so the last one that
 * answers does not decide alone. */
static bool ask_references(struct timesync *t, int64_t raw_ns,
			   struct rate_range *range)
{
	struct ballot ballot = {.count = 0};
	struct rate_range likely;
	uint32_t confirming = 0, lost = 0;
	bool heard = false;

	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		if (t->config.peer_gap_ns[i] == 0 || peer->outvoted_ns != 0)
			continue;
		if (!state_has_vote(t, peer)) {
			lost += peer->heard_ns != 0;
			continue;
		}
		heard |= peer_bears_witness(peer, t->epoch.number, raw_ns);
		confirming += peer->filter.in_a_row >= CONFIRMING_ANSWERS;
		cast(&ballot, peer->claim.valid
				      ? filter_mean_rate(&peer->filter)
				      : rate_within(RATE_PAIR_MAX_PPB));
	}
	if (!heard || !count_ballot(&ballot, ballot.count, &likely))
		return false;
	if (!count_ballot(&ballot, ballot.count + lost, range))
		*range = rate_within(RATE_PAIR_MAX_PPB);
	if (2 * confirming > ballot.count)
		t->ageing.stage = AGEING_CONFIRMED;
	else if (t->ageing.stage == AGEING_UNKNOWN)
		t->ageing.stage = AGEING_TENTATIVE;
	t->ageing.likely_ppb = rate_nearest_ppb(likely, 0);
	*range = rate_hull(allow(t, *range), rate_within(t->limits.rho_ppb));
	return true;
}

/* Sets *range to the rates on which most other nodes agree. Returns false if
 * the result must not be used. Nodes that have no external reference only copy
 * each other's rate. So their result is used only if it lies within our present
 * range, and narrows it. */
static bool ask_nodes(const struct timesync *t, int64_t raw_ns,
		      struct rate_range *range)
{
	struct ballot ballot = {.count = 0};

	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		if (t->config.peer_gap_ns[i] == 0 && peer->truechimer &&
		    peer_bears_witness(peer, t->epoch.number, raw_ns) &&
		    (t->utc.relay == 0 || state_is_relay(t, i)))
			cast(&ballot, rate_by_node(t, peer));
	}
	if (!count_ballot(&ballot,
			  t->utc.relay != 0 ? ballot.count : vote_count(t),
			  range))
		return false;
	if (t->utc.relay != 0 ||
	    (t->config.follows && 2 * ballot.count > t->peer_count))
		return true;
	return range->low_ppb >= t->rate.low_ppb &&
	       range->high_ppb <= t->rate.high_ppb &&
	       rate_width_ppb(*range) < rate_width_ppb(t->rate) / 2;
}

void ageing_derive(struct timesync *t, int64_t raw_ns, int leader)
{
	struct rate_range range;

	if (leader >= 0 && t->peers[leader].truechimer)
		range = rate_by_node(t, &t->peers[leader]);
	else if ((t->utc.relay != 0 || !ask_references(t, raw_ns, &range)) &&
		 !ask_nodes(t, raw_ns, &range))
		return;
	t->ageing.derived = range;
	if (t->utc.relay != 0)
		t->ageing.stage = AGEING_CONFIRMED;
	/* Drop our own measurement of the rate (the gauge) if it contradicts
	 * the sources. It may have mistaken an early clock step for a rate. */
	if (!rate_meets(range, rate_gauge_mean(&t->ageing.gauge)))
		t->ageing.gauge = (struct rate_gauge){0};
	choose_range(t);
}
