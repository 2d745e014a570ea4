/* Helpers on the core's state: they count nodes and votes, and schedule
 * requests early. */
#include "timesyncd/core/state.h"

#include <sys/param.h>

#include "timesyncd/core/reference.h"

uint32_t state_voters(const struct timesync *t)
{
	uint32_t asked = t->peer_count < t->config.max_peers || t->chosen_silent
				 ? t->peer_count
				 : t->config.max_peers;

	return asked + 1;
}

uint32_t state_majority(const struct timesync *t)
{
	return state_voters(t) / 2 + 1;
}

uint32_t state_sources_needed(const struct timesync *t)
{
	uint32_t wanted = MIN(t->config.min_peers, state_voters(t));

	return wanted > state_majority(t) ? wanted : state_majority(t);
}

uint32_t state_sources(const struct timesync *t)
{
	uint32_t count = 1;

	for (uint32_t i = 0; i < t->peer_count; i++)
		count += t->peers[i].truechimer;
	return count;
}

struct peer *state_peer(struct timesync *t, uint32_t id)
{
	for (uint32_t i = 0; i < t->peer_count; i++)
		if (t->peers[i].id == id)
			return &t->peers[i];
	return NULL;
}

bool state_is_news(const struct timesync *t, int64_t raw_ns,
		   const struct peer *peer)
{
	return !relapse_is_habit(&t->relapse, raw_ns) &&
	       !relapse_is_habit(&peer->relapse, raw_ns);
}

bool state_suspects_carrier(const struct timesync *t, int64_t raw_ns)
{
	uint32_t steady = 1;
	bool jumped = false;

	for (uint32_t i = 0; t->epoch.meshed && i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		if (peer_just_contradicted(peer, raw_ns))
			jumped |= peer->id == t->epoch.leader;
		else if (peer->chosen && schedule_is_reachable(&peer->schedule))
			steady++;
	}
	return jumped && steady >= state_majority(t);
}

bool state_has_vote(const struct timesync *t, const struct peer *peer)
{
	if (t->config.peer_gap_ns[peer - t->peers] == 0)
		return false;
	if (peer->misses < REFERENCE_SILENT_MISSES)
		return true;
	for (uint32_t i = 0; i < t->peer_count; i++)
		if (t->config.peer_gap_ns[i] > 0 && t->peers[i].claim.valid &&
		    t->peers[i].heard_ns >= peer->missed_ns)
			return false;
	return peer->heard_ns != 0;
}

bool state_is_relay(const struct timesync *t, uint32_t index)
{
	const struct timesync_clock *clock = &t->peers[index].clock;

	return t->config.peer_gap_ns[index] == 0 &&
	       clock->quality == TIMESYNC_SYNCED && clock->stratum == 2;
}

bool state_keeps_utc(const struct timesync *t)
{
	return t->epoch.number == REFERENCE_EPOCH && !t->config.follows;
}

int64_t state_void_at_ns(const struct timesync *t)
{
	if (t->epoch.number == REFERENCE_EPOCH && t->config.utc_never_void)
		return INT64_MAX;
	return units_add_sat(t->majority_ns, t->config.void_after_ns);
}

void state_hurry(struct timesync *t, int64_t raw_ns)
{
	for (uint32_t i = 0; i < t->peer_count; i++)
		schedule_hurry(&t->peers[i].schedule, raw_ns);
}

void state_hurry_public(struct peer *peer, int64_t raw_ns)
{
	struct polling_server *server = &peer->polling;

	server->urgent = true;
	if (server->restarted_ns != 0 &&
	    raw_ns - server->restarted_ns < POLLING_RESTART_GAP_NS)
		return;
	server->restarted_ns = raw_ns;
	server->start_count = 0;
}

void state_hurry_all(struct timesync *t, int64_t raw_ns)
{
	state_hurry(t, raw_ns);
	for (uint32_t i = 0; i < t->peer_count; i++)
		if (t->config.peer_public[i])
			state_hurry_public(&t->peers[i], raw_ns);
}
