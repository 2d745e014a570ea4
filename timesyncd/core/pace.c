/* Polling intervals from the bound that is wanted. */
#include "timesyncd/core/pace.h"

#include <sys/param.h>

static int64_t growth_ppb(const struct timesync *t)
{
	return t->clock.growth_ppb > 0 ? t->clock.growth_ppb
				       : t->limits.rho_ppb;
}

/* 0: this guide needs no more requests than the others. The interval starts
 * from the bound that the last answer left, not from its round trip. So a slow
 * answer, which narrows nothing, is soon followed by another request. */
static int64_t fast_interval_ns(const struct timesync *t)
{
	const struct timesync_config *config = &t->config;
	bool busy = t->pace.busy && config->busy_bound_ns > 0 &&
		    config->busy_bound_ns < config->target_bound_ns;
	int64_t interval_ns = schedule_fast_ns(
		t->clock.part_delay_ns + t->clock.part_dispersion_ns,
		growth_ppb(t),
		busy ? config->busy_bound_ns : config->target_bound_ns);

	if (!busy && interval_ns >= PACE_WITNESS_NS)
		return 0;
	return interval_ns < t->pace.others_ns / 2 ? interval_ns : 0;
}

void pace_set(struct timesync *t, const struct peer *guide)
{
	if (guide == NULL)
		return;

	const struct bound_witness *witness = &guide->claim.witness;
	size_t index = (size_t)(guide - t->peers);
	int64_t fast_ns = 0;

	t->steady_ns = schedule_steady_ns(
		witness->delay_ns / 2 + witness->dispersion_ns, growth_ppb(t),
		t->config.target_bound_ns, t->config.sync_interval_ns);
	t->pace.others_ns = MIN(MAX(t->steady_ns, PACE_WITNESS_NS),
				t->config.sync_interval_ns);
	t->pace.master = guide->id;
	if (t->config.peer_gap_ns[index] == 0 && t->clock.bound_ns > 0)
		fast_ns = fast_interval_ns(t);
	t->pace.fast = fast_ns > 0;
	if (!t->pace.fast)
		return;
	t->steady_ns = fast_ns;
	schedule_move(&t->peers[index].schedule, fast_ns);
}

/* A node that carries the timeline has no master, whichever it had before. */
static bool is_master(const struct timesync *t, uint32_t id)
{
	return id == t->pace.master && !t->epoch.carried;
}

int64_t pace_interval_ns(const struct timesync *t, const struct peer *peer)
{
	return is_master(t, peer->id) ? t->steady_ns : t->pace.others_ns;
}

bool timesync_wants_follow_up(const struct timesync *t, uint32_t peer)
{
	return t->pace.fast && is_master(t, peer);
}
