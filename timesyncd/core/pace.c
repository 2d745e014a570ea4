/* Computes the polling intervals that keep the error bound within its
 * configured target. */
#include "timesyncd/core/pace.h"

#include <sys/param.h>

#include "timesyncd/core/refclock.h"

/* Returns the rate at which the error bound is assumed to grow between polls.
 * Normally that is the published clock's growth_ppb. If our raw clock keeps
 * jumping, faster polling would not reveal its rate. The result is then
 * rho_ppb, the largest rate error of an ordinary clock. */
static int64_t growth_ppb(const struct timesync *t)
{
	if (t->clock.growth_ppb == 0 ||
	    relapse_is_habit(&t->relapse, t->clock.asof_ns))
		return t->limits.rho_ppb;
	return t->clock.growth_ppb;
}

/* Returns the present target for the error bound: target_bound, or a tighter
 * busy_bound while the node is busy. */
static int64_t wanted_ns(const struct timesync *t)
{
	const struct timesync_config *config = &t->config;

	return t->pace.busy && config->busy_bound_ns > 0
		       ? MIN(config->busy_bound_ns, config->target_bound_ns)
		       : config->target_bound_ns;
}

/* Returns true if the configured target for the error bound is so tight that
 * `guide` must be polled more often than every PACE_WITNESS_NS. Uses the
 * shortest of the recent round trips, so that a brief queue does not change the
 * result. */
static bool is_tight(const struct timesync *t, const struct peer *guide)
{
	return schedule_fast_ns(guard_path_floor_ns(&guide->path) / 2,
				t->limits.rho_ppb,
				t->config.target_bound_ns) < PACE_WITNESS_NS;
}

/* Returns the interval for fast polling of the time master, the peer from which
 * our error bound comes. The interval depends on the bound that we have now,
 * not on the last round trip. A slow answer does not narrow the bound, so
 * another request follows it soon. */
static int64_t fast_interval_ns(const struct timesync *t)
{
	return schedule_fast_ns(t->clock.part_delay_ns +
					t->clock.part_dispersion_ns,
				growth_ppb(t), wanted_ns(t));
}

/* If this node takes UTC from another node (a relay), this shortens the
 * interval at which the relay is polled. The relay's time changes whenever one
 * of its references answers, even if its error bound is wide. So the interval
 * ignores that bound, and depends on the round trip to the relay. */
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

/* Returns true if the peer `id` is the time master, from which our error bound
 * comes. If our own raw clock defines the cluster's time, there is no master,
 * even if t->pace still names one. */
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
	/* Each external reference is polled at an interval that fits its own
	 * error. So a near reference is still polled often if the main source
	 * is distant and has a wide error bound. */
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
