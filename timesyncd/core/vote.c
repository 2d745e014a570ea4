/* Decides which time a follower believes. Its sources vote first, and the
 * result is then compared with the follower's own last interval. */
#include "timesyncd/core/vote.h"

#include <sys/param.h>

#include "timesyncd/core/reference.h"

static struct select_result count_votes(const struct select_voice *self,
					const struct select_voice *sources,
					uint32_t count, int leader_index)
{
	const struct select_voice absent = {.heard = false};
	struct select_result result =
		select_judge(&absent, sources, count, count, leader_index);
	struct interval theirs = result.truth;

	if (result.verdict != SELECT_AGREED ||
	    2 * result.agreeing_count <= count)
		return select_undecided(self, sources, count);
	if (!self->heard)
		return result;
	result.truth = interval_intersect(theirs, self->claim);
	if (interval_is_empty(result.truth)) {
		result.verdict = SELECT_SELF_BROKE;
		result.held = self->claim;
		result.met = theirs;
	}
	return result;
}

/* Returns true if the path to the leader is cut, and another node has the
 * leader's time at first hand. */
static bool hears_leader_by_proxy(const struct timesync *t)
{
	bool lost = false, proxy = false;

	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		if (peer->id == t->epoch.leader)
			lost = peer->misses >= REFERENCE_SILENT_MISSES;
		else
			proxy |= peer->clock.stratum == 2;
	}
	return lost && proxy;
}

uint32_t vote_count(const struct timesync *t)
{
	uint32_t nodes = 1;

	if (t->config.follows)
		return t->peer_count;
	for (uint32_t i = 0; i < t->peer_count; i++)
		nodes += t->config.peer_gap_ns[i] == 0;
	if (nodes == 3 && hears_leader_by_proxy(t))
		return 2;
	return MIN(nodes, state_voters(t));
}

struct select_result vote_judge(const struct timesync *t,
				const struct select_voice *self,
				const struct select_voice *voices,
				int leader_index)
{
	if (t->config.follows)
		return count_votes(self, voices, t->peer_count, leader_index);
	return select_judge(self, voices, t->peer_count, vote_count(t),
			    leader_index);
}

bool vote_is_backed(const struct timesync *t)
{
	uint32_t agreeing = 0;
	bool synced = false;

	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *source = &t->peers[i];

		agreeing += source->truechimer;
		synced |= source->truechimer &&
			  source->clock.quality == TIMESYNC_SYNCED;
	}
	return !t->config.follows || (synced && 2 * agreeing > t->peer_count);
}

const char *vote_why_few(const struct timesync *t)
{
	return vote_is_backed(t) ? "fewer sources than min_peers"
				 : "no source is SYNCED itself";
}
