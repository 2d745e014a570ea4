/* A node with an external reference runs two instances of the clock core: one
 * for the cluster's internal time (the timeline), and one for UTC. This file
 * routes events to them, and merges their requests. */
#include "timesyncd/core/layers.h"

#include <string.h>
#include <sys/param.h>

#include "timesyncd/core/reference.h"
#include "timesyncd/core/state.h"

static void tell_of_timeline(void *ctx, const char *text)
{
	const struct layers *layers = ctx;

	/* The core for the cluster's internal time calls that time "clock" in
	 * its log lines. Replace that word by "timeline". In the log, "clock"
	 * must mean the clock that users read, which is UTC here. */
	if (strncmp(text, "clock ", 6) == 0)
		story(&layers->story, "timeline %s", text + 6);
	else
		story(&layers->story, "timeline: %s", text);
}

static struct timesync_config
timeline_config(struct layers *layers, const struct timesync_config *config)
{
	struct timesync_config own = *config;

	while (own.peer_count > 0 &&
	       reference_is_id(own.peers[own.peer_count - 1]))
		own.peer_count--;
	layers->story = config->story;
	if (layers->utc != NULL)
		own.story =
			(struct story){.line = tell_of_timeline, .ctx = layers};
	return own;
}

enum rfs_err layers_init(struct layers *layers,
			 const struct timesync_config *config,
			 bool has_reference, int64_t raw_ns)
{
	struct timesync_config own = *config;

	*layers = (struct layers){0};
	if (has_reference) {
		layers->utc = timesync_new(config, raw_ns);
		if (layers->utc == NULL)
			return RFS_ERR_NOMEM;
		own = timeline_config(layers, config);
	}
	layers->timeline = timesync_new(&own, raw_ns);
	return layers->timeline != NULL ? RFS_ERR_OK : RFS_ERR_NOMEM;
}

void layers_fini(struct layers *layers)
{
	timesync_free(layers->timeline);
	timesync_free(layers->utc);
	timesync_free(layers->foreign);
	*layers = (struct layers){0};
}

void layers_configure(struct layers *layers,
		      const struct timesync_config *config)
{
	struct timesync_config own = *config;

	if (layers->utc != NULL) {
		timesync_configure(layers->utc, config);
		own = timeline_config(layers, config);
	}
	timesync_configure(layers->timeline, &own);
}

/* -- events ---------------------------------------------------------------- */

/* Returns a copy of a peer's `clock` that states no time. An exchange with that
 * copy still measures the peer's raw clock, but says nothing about the
 * cluster's time or UTC. */
static struct timesync_clock without_claim(const struct timesync_clock *clock)
{
	return (struct timesync_clock){
		.quality = clock->quality == TIMESYNC_DISRUPTED
				   ? TIMESYNC_DISRUPTED
				   : TIMESYNC_UNSYNCED,
		.disruptions = clock->disruptions,
	};
}

/* Adapts two copies of one event: one for the core that keeps the cluster's
 * internal time (`timeline`), and one for the core that keeps UTC. A core that
 * the event does not concern gets a TICK instead, which renews its deadline. */
static void route(const struct timesync_clock *server_utc,
		  struct timesync_event *timeline, struct timesync_event *utc)
{
	switch (timeline->type) {
	case TIMESYNC_EV_REPLY:
	case TIMESYNC_EV_REFINED:
	case TIMESYNC_EV_FOLLOW_UP:
	case TIMESYNC_EV_SERVED:
		if (reference_is_id(timeline->reply.peer))
			timeline->type = TIMESYNC_EV_TICK;
		else
			utc->reply.server_clock =
				server_utc != NULL
					? *server_utc
					: without_claim(
						  &utc->reply.server_clock);
		break;
	case TIMESYNC_EV_TIMEOUT:
		if (reference_is_id(timeline->peer))
			timeline->type = TIMESYNC_EV_TICK;
		break;
	case TIMESYNC_EV_EPOCH:
		if (timeline->epoch.epoch == REFERENCE_EPOCH)
			timeline->type = TIMESYNC_EV_TICK;
		else
			utc->type = TIMESYNC_EV_TICK;
		break;
	case TIMESYNC_EV_HURRY:
	case TIMESYNC_EV_ASK_ALL:
		utc->type = TIMESYNC_EV_TICK;
		break;
	default:
		break;
	}
}

/* -- requests -------------------------------------------------------------- */

/* Makes the clock core `t` also wait for the answer to a request that the other
 * core sends to peer `id`. Returns false if `t` already has a request to that
 * peer under way. */
static bool await_too(struct timesync *t, uint32_t id, int64_t raw_ns)
{
	struct peer *peer = state_peer(t, id);

	if (peer == NULL)
		return true;
	if (peer->schedule.outstanding)
		return false;
	schedule_sent(&peer->schedule, raw_ns);
	return true;
}

void layers_step_second(struct timesync *first, struct timesync *second,
			const struct timesync_event *event,
			struct timesync_effects *effects)
{
	struct timesync_effects own;

	timesync_step(second, event, &own);
	for (uint32_t i = 0; i < effects->ask_count; i++)
		(void)await_too(second, effects->ask[i], event->raw_ns);
	for (uint32_t i = 0; i < own.ask_count; i++)
		if (await_too(first, own.ask[i], event->raw_ns))
			effects->ask[effects->ask_count++] = own.ask[i];
	effects->publish |= own.publish;
	effects->deadline_ns = MIN(effects->deadline_ns, own.deadline_ns);
}

/* -- time from another cluster that has no UTC ----------------------------- */

static struct timesync_event refusal_of(const struct timesync_event *reply)
{
	return (struct timesync_event){
		.type = TIMESYNC_EV_TIMEOUT,
		.raw_ns = reply->raw_ns,
		.refusal = "serves a cluster's own time, which is not UTC",
		.peer = reply->reply.peer,
	};
}

/* Steps layers->foreign. That instance of the clock core follows NTP servers
 * that are other raftfs clusters without UTC. It sends no requests itself: it
 * gets the answers to the requests of layers->utc, and has the same settings.
 */
static void step_foreign(struct layers *layers, struct timesync_event event)
{
	const bool is_reply = event.type == TIMESYNC_EV_REPLY;
	const uint32_t peer = is_reply ? event.reply.peer : event.peer;
	struct timesync_config config = layers->utc->config;
	struct timesync_effects unused;

	config.story = (struct story){0};
	if (layers->foreign == NULL) {
		layers->foreign = timesync_new(&config, event.reply.t1_ns);
		if (layers->foreign == NULL)
			return;
		timesync_step(layers->foreign,
			      &(struct timesync_event){
				      .type = TIMESYNC_EV_EPOCH,
				      .raw_ns = event.reply.t1_ns,
				      .epoch.epoch = REFERENCE_EPOCH},
			      &unused);
	}
	if ((is_reply || event.type == TIMESYNC_EV_TIMEOUT) &&
	    reference_is_id(peer)) {
		timesync_configure(layers->foreign, &config);
		(void)await_too(layers->foreign, peer, event.raw_ns);
		if (is_reply && !event.reply.foreign)
			event = refusal_of(&event);
	} else if (event.type != TIMESYNC_EV_DISRUPTION) {
		event.type = TIMESYNC_EV_TICK;
	}
	timesync_step(layers->foreign, &event, &unused);
}

void layers_step(struct layers *layers, const struct timesync_event *event,
		 const struct timesync_clock *server_utc,
		 struct timesync_effects *effects)
{
	const bool is_foreign =
		event->type == TIMESYNC_EV_REPLY && event->reply.foreign;
	struct timesync_event for_timeline, for_utc;

	if (layers->utc == NULL) {
		timesync_step(layers->timeline, event, effects);
		return;
	}
	if (is_foreign || layers->foreign != NULL)
		step_foreign(layers, *event);
	for_timeline = for_utc = is_foreign ? refusal_of(event) : *event;
	route(server_utc, &for_timeline, &for_utc);
	timesync_step(layers->timeline, &for_timeline, effects);
	layers_step_second(layers->timeline, layers->utc, &for_utc, effects);
}

bool layers_utc_is_stepping(const struct layers *layers)
{
	return layers->utc != NULL && layers->utc->discipline.catching_up;
}
