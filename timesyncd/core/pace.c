/* Polling intervals from the bound that is wanted. */
#include "timesyncd/core/pace.h"

#include <sys/param.h>

#include "timesyncd/core/refclock.h"

/* Returns the growth of the bound to plan for. For a clock that keeps breaking
 * it is rho, because faster polling would not reveal that clock's rate. */
static int64_t growth_ppb(const struct timesync *t)
{
	if (t->clock.growth_ppb == 0 ||
	    relapse_is_habit(&t->relapse, t->clock.asof_ns))
		return t->limits.rho_ppb;
	return t->clock.growth_ppb;
}

/* The bound that is wanted now. */
static int64_t wanted_ns(const struct timesync *t)
{
	const struct timesync_config *config = &t->config;

	return t->pace.busy && config->busy_bound_ns > 0
		       ? MIN(config->busy_bound_ns, config->target_bound_ns)
		       : config->target_bound_ns;
}

/* Returns true if target_bound needs an interval below PACE_WITNESS_NS. Uses
 * the least round trip, so that a passing queue does not decide this. */
static bool is_tight(const struct timesync *t, const struct peer *guide)
{
	return schedule_fast_ns(guard_path_floor_ns(&guide->path) / 2,
				t->limits.rho_ppb,
				t->config.target_bound_ns) < PACE_WITNESS_NS;
}

/* Returns the master's fast interval. It is computed from the bound after the
 * last answer, not from that answer's round trip. So a slow answer, which
 * narrows nothing, is soon followed by another request. */
static int64_t fast_interval_ns(const struct timesync *t)
{
	return schedule_fast_ns(t->clock.part_delay_ns +
					t->clock.part_dispersion_ns,
				growth_ppb(t), wanted_ns(t));
}

/* A relay's own bound may be wide, but its line changes after each answer of
 * its references. So the relay is asked as often as the path to it alone
 * requires. */
static void pace_relay(struct timesync *t, struct peer *relay)
{
	t->steady_ns =
		MIN(t->steady_ns,
		    schedule_steady_ns(relay->claim.witness.delay_ns / 2,
				       growth_ppb(t), t->config.target_bound_ns,
				       t->config.sync_interval_ns));
	if (relay->schedule.interval_ns > 2 * t->steady_ns)
		schedule_move(&relay->schedule, t->steady_ns);
}

void pace_set(struct timesync *t, const struct peer *guide)
{
	if (guide == NULL)
		return;

	const struct bound_witness *witness = &guide->claim.witness;
	const struct timesync_config *config = &t->config;
	size_t index = (size_t)(guide - t->peers);
	bool tight = is_tight(t, guide);

	t->steady_ns = schedule_steady_ns(
		witness->delay_ns / 2 + witness->dispersion_ns, growth_ppb(t),
		config->target_bound_ns, config->sync_interval_ns);
	t->pace.others_ns = MIN(MAX(t->steady_ns, tight ? PACE_WITNESS_NS : 0),
				config->sync_interval_ns);
	t->pace.master = guide->id;
	if (guide->id == t->utc.relay)
		pace_relay(t, &t->peers[index]);
	t->pace.fast = (tight || wanted_ns(t) < config->target_bound_ns) &&
		       config->peer_gap_ns[index] == 0 &&
		       t->clock.bound_ns > 0 &&
		       fast_interval_ns(t) < t->pace.others_ns / 2;
	if (!t->pace.fast)
		return;
	t->steady_ns = fast_interval_ns(t);
	schedule_move(&t->peers[index].schedule, t->steady_ns);
}

/* A node that carries the timeline has no master, even if t->pace still names
 * one. */
static bool is_master(const struct timesync *t, uint32_t id)
{
	return id == t->pace.master && !t->epoch.carried;
}

int64_t pace_interval_ns(const struct timesync *t, const struct peer *peer)
{
	const struct bound_witness *witness = &peer->claim.witness;

	if (refclock_is_id(peer->id))
		return MIN(PACE_REFCLOCK_NS, t->config.sync_interval_ns);
	if (t->config.peer_poll_ns[peer - t->peers] > 0)
		return t->config.peer_poll_ns[peer - t->peers];
	/* A reference's interval follows its own error, so that a far master
	 * does not slow down the requests to a near reference. */
	if (t->config.peer_gap_ns[peer - t->peers] > 0 && peer->claim.valid)
		return schedule_steady_ns(
			witness->delay_ns / 2 + witness->dispersion_ns,
			growth_ppb(t), t->config.target_bound_ns,
			t->config.sync_interval_ns);
	return is_master(t, peer->id) ? t->steady_ns : t->pace.others_ns;
}

bool timesync_wants_follow_up(const struct timesync *t, uint32_t peer)
{
	return t->pace.fast && is_master(t, peer);
}
