/* Decides which time a follower believes. Its sources vote first, and the
 * result is then compared with the follower's own last interval. */
#include "timesyncd/core/vote.h"

static struct select_result undecided(const struct select_voice *self,
				      const struct select_voice *sources,
				      uint32_t count)
{
	struct select_result result = {
		.verdict = self->heard ? SELECT_ALONE : SELECT_NOTHING,
		.truth = self->claim,
	};

	for (uint32_t i = 0; i < count; i++)
		if (sources[i].heard &&
		    (!self->heard || !interval_is_empty(interval_intersect(
					     sources[i].claim, self->claim))))
			result.agreeing_mask |= UINT32_C(1) << i;
	return result;
}

static struct select_result count_votes(const struct select_voice *self,
					const struct select_voice *sources,
					uint32_t count, int leader_index)
{
	const struct select_voice absent = {.heard = false};
	struct select_result result =
		select_judge(&absent, sources, count, leader_index);
	struct interval theirs = result.truth;

	if (result.verdict != SELECT_AGREED ||
	    2 * result.agreeing_count <= count)
		return undecided(self, sources, count);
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

struct select_result vote_judge(const struct timesync *t,
				const struct select_voice *self,
				const struct select_voice *voices,
				int leader_index)
{
	if (t->config.follows)
		return count_votes(self, voices, t->peer_count, leader_index);
	return select_judge(self, voices, t->peer_count, leader_index);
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
