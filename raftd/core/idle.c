/* Lets an idle cluster rest: the leader announces that its next heartbeat comes
 * late. Each node then counts its peers' silence only from the end of that
 * rest. See idle.h. */
#include "raftd/core/internal.h"

#include <sys/param.h>

bool idle_has_clients(const struct raft *raft)
{
	return raft->now.raw_ns - raft->idle.needed_raw_ns <
		       RAFT_IDLE_AFTER_NS ||
	       readers_is_attentive(raft);
}

/* Returns true if this node has no clients, so that heartbeats may be rare. A
 * follower must first have learnt how regularly its leader is heard
 * (detector.h). */
bool idle_is(const struct raft *raft)
{
	return raft->config.heartbeat_idle_ns > 0 && !idle_has_clients(raft) &&
	       (raft->role == RAFT_LEADER ||
		detector_limit_ns(&raft->detector) > 0);
}

static int64_t full_rest_ns(const struct raft *raft)
{
	return MAX(raft->config.heartbeat_idle_ns - raft->heartbeat.interval_ns,
		   0);
}

int64_t idle_rest_ns(const struct raft *raft)
{
	if (raft->role != RAFT_LEADER)
		return MAX(raft->leader_heard_raw_ns - raft->now.raw_ns, 0);
	return raft->idle.phase == IDLE_AWAKE ? 0 : full_rest_ns(raft);
}

/* ---- the follower ---- */

void idle_follow(struct raft *raft, int64_t rest_ns)
{
	rest_ns = MIN(MAX(rest_ns, 0), RAFT_REST_MAX_NS);
	detector_excuse(&raft->detector, rest_ns);
	if (!idle_is(raft))
		return;
	raft->leader_heard_raw_ns += rest_ns;
	raft->election_deadline_raw_ns += rest_ns;
}

/* ---- the leader ---- */

/* Returns true while a change of members is under way. Heartbeats must not be
 * rare then: a learner is promoted only after it has answered quickly. */
static bool members_change(const struct raft *raft)
{
	for (uint32_t i = 0; i < raft->membership.count; i++)
		if (raft->membership.members[i].promote)
			return true;
	return raft->membership.joint;
}

static bool may_rest(const struct raft *raft)
{
	const uint64_t last = log_last_index(&raft->log);

	if (!idle_is(raft) || raft->commit_index != last ||
	    raft->transfer_to != RAFT_NOBODY || raft->fitness.reasons != 0 ||
	    members_change(raft))
		return false;
	for (uint32_t i = 0; i < raft->peer_count; i++) {
		const struct peer *peer = &raft->peers[i];

		if (peer_is_served(raft, i) &&
		    (peer->lost || !peer->progress.idle ||
		     peer->progress.match_index != last))
			return false;
	}
	return full_rest_ns(raft) > 0;
}

static bool all_have_answered(const struct raft *raft)
{
	for (uint32_t i = 0; i < raft->peer_count; i++)
		if (peer_is_served(raft, i) &&
		    raft->peers[i].progress.acked_round != raft->round)
			return false;
	return true;
}

void idle_excuse_peers(struct raft *raft)
{
	const int64_t until_ns = MIN(raft->now.raw_ns, raft->idle.until_raw_ns);

	if (raft->role != RAFT_LEADER || raft->idle.phase != IDLE_RESTING)
		return;
	for (uint32_t i = 0; i < raft->peer_count; i++) {
		struct peer *peer = &raft->peers[i];

		if (!peer_is_served(raft, i) || peer->heard_raw_ns >= until_ns)
			continue;
		peer->progress.excused_ns += until_ns - peer->heard_raw_ns;
		peer->heard_raw_ns = until_ns;
	}
}

void idle_heartbeat(struct raft *raft)
{
	const bool may = may_rest(raft) && all_have_answered(raft);

	if (may || raft->idle.phase != IDLE_AWAKE)
		replicate_round(raft);
	raft->idle.phase = may ? IDLE_DOZING : IDLE_AWAKE;
	raft->idle.round = raft->round;
	raft->idle.until_raw_ns = raft->now.raw_ns + idle_rest_ns(raft);
}

bool idle_advance(struct raft *raft)
{
	struct idle *idle = &raft->idle;

	if (idle->phase == IDLE_AWAKE)
		return false;
	if (!may_rest(raft) || idle->round != raft->round)
		return true;
	if (idle->phase == IDLE_DOZING && all_have_answered(raft)) {
		idle->phase = IDLE_RESTING;
		raft->heartbeat_deadline_raw_ns =
			idle->until_raw_ns + raft->heartbeat.interval_ns;
	}
	return false;
}
