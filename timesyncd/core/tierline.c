/* Runs a second instance of the clock core on a follower, a host that is no
 * node. The main instance may measure UTC; this one measures the cluster's
 * internal time (the timeline). It follows the leader and epoch that most
 * sources state. */
#include "timesyncd/core/tierline.h"

#include <string.h>

#include "timesyncd/core/layers.h"
#include "timesyncd/core/state.h"

/* Returns a copy of the settings with logging off, because the main instance of
 * the core already logs the faults of the sources. */
static struct timesync_config silent(const struct timesync_config *config)
{
	struct timesync_config own = *config;

	own.story = (struct story){.line = NULL};
	return own;
}

struct timesync *tierline_new(const struct timesync *first, int64_t raw_ns)
{
	const struct timesync_config own = silent(&first->config);

	return timesync_new(&own, raw_ns);
}

void tierline_configure(struct timesync *line,
			const struct timesync_config *config)
{
	const struct timesync_config own = silent(config);

	timesync_configure(line, &own);
}

static bool has_same_sources(const struct timesync *a, const struct timesync *b)
{
	return a->peer_count == b->peer_count &&
	       memcmp(a->config.peers, b->config.peers,
		      a->peer_count * sizeof(a->config.peers[0])) == 0;
}

/* Returns the value that more than half of the `count` values have; 0 if there
 * is none. */
static uint64_t of_most(const uint64_t *values, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		uint32_t alike = 0;

		for (uint32_t k = 0; k < count; k++)
			alike += values[k] == values[i];
		if (2 * alike > count)
			return values[i];
	}
	return 0;
}

/* Returns true, and fills *event, if the clock `line` must change to the epoch
 * or leader that most of its sources state.
 *
 * A source states only an epoch that a majority of the nodes confirms. So if
 * the sources state a lower epoch than ours, the cluster was created anew. We
 * adopt that epoch only when no source agrees with ours any more.
 */
static bool adopt_epoch(struct timesync *line, const struct follower *f,
			struct timesync_event *event)
{
	uint64_t epochs[TIMESYNC_PEERS_MAX] = {0};
	uint64_t carriers[TIMESYNC_PEERS_MAX] = {0};

	for (uint32_t i = 0; i < f->count; i++) {
		const struct follower_candidate *c = &f->candidates[i];
		const struct peer *peer = state_peer(line, c->id);

		if (peer == NULL ||
		    !peer_bears_witness(peer, peer->claim.epoch, event->raw_ns))
			continue;
		epochs[peer - line->peers] = peer->claim.epoch;
		if (c->tag == 0)
			carriers[peer - line->peers] = c->offer.line_carrier;
	}
	event->epoch.epoch = of_most(epochs, line->peer_count);
	event->epoch.leader = (uint32_t)of_most(carriers, line->peer_count);
	if (event->epoch.epoch == 0)
		return false;
	if (event->epoch.epoch < line->epoch.number) {
		if (state_sources(line) > 1)
			return false;
		line->epoch.number = 0;
	}
	return event->epoch.epoch != line->epoch.number ||
	       event->epoch.leader != line->epoch.leader;
}

void tierline_step(struct timesync *line, struct timesync *first,
		   struct follower *follower,
		   const struct timesync_event *event,
		   const struct timesync_clock *told,
		   struct timesync_effects *effects)
{
	struct timesync_event own = *event;

	if (!has_same_sources(line, first))
		tierline_configure(line, &first->config);
	if (told != NULL)
		own.reply.server_clock = *told;
	if (own.type == TIMESYNC_EV_EPOCH)
		own.type = TIMESYNC_EV_TICK;
	layers_step_second(first, line, &own, effects);
	own = (struct timesync_event){.type = TIMESYNC_EV_EPOCH,
				      .raw_ns = event->raw_ns};
	if (adopt_epoch(line, follower, &own))
		layers_step_second(first, line, &own, effects);
	follower->line_carrier = line->epoch.leader;
}
