/* Chooses the interval of heartbeats from round trips and clocks. */
#include "raftd/core/internal.h"

#include <sys/param.h>

#include "common/units.h"

#define HEARTBEAT_PER_TIMEOUT 5
/* A peer counts as down after this many election timeouts of silence. */
#define HEARTBEAT_HEARD_FACTOR 3
/* The least election_timeout_min that a configuration may have. */
#define HEARTBEAT_PATIENCE_LEAST_NS (10 * NS_PER_MS)

/* Returns the error bound of this node's cluster time (half the interval's
 * width); 0 if the node has no bound. */
static int64_t own_bound_ns(const struct raft *raft)
{
	const struct interval *time = &raft->now.cluster;

	if (!raft->now.usable || interval_is_empty(*time))
		return 0;
	return (int64_t)(((uint64_t)time->high_ns - (uint64_t)time->low_ns) /
			 2);
}

/* Returns the longest heartbeat interval that a follower accepts if it has not
 * told its patience. */
static int64_t usual_ns(const struct raft *raft)
{
	return raft->config.election_timeout_min_ns / 2;
}

/* ---- the leader ---- */

/* Returns true if the peer gets the log and was heard lately. Only such peers
 * affect the heartbeat interval: a node that is down must not keep the interval
 * short. heartbeat_hear() shortens the interval when the node is back. */
static bool is_listening(const struct raft *raft, uint32_t at)
{
	return peer_is_served(raft, at) &&
	       raft->now.raw_ns - raft->peers[at].heard_raw_ns <
		       HEARTBEAT_HEARD_FACTOR * rtt_election_timeout_ns(raft);
}

static struct raft_heartbeat by_patience(const struct raft *raft,
					 int64_t patience_ns, uint32_t node)
{
	int64_t share_ns = patience_ns / HEARTBEAT_PER_TIMEOUT;
	int64_t floor_ns = MIN(raft->config.heartbeat_min_ns, patience_ns / 2);

	if (share_ns <= floor_ns)
		return (struct raft_heartbeat){MAX(floor_ns, 1),
					       RAFT_HEARTBEAT_FLOOR, node};
	return (struct raft_heartbeat){share_ns, RAFT_HEARTBEAT_NETWORK, node};
}

static struct raft_heartbeat by_follower(const struct raft *raft,
					 const struct peer *peer)
{
	if (peer->progress.patience_ns == 0)
		return (struct raft_heartbeat){rtt_heartbeat_ns(raft),
					       RAFT_HEARTBEAT_UNTOLD, peer->id};
	return by_patience(raft, peer->progress.patience_ns, peer->id);
}

static struct raft_heartbeat by_network(const struct raft *raft)
{
	struct raft_heartbeat least =
		by_patience(raft, rtt_patience_ns(raft), raft->config.self);

	for (uint32_t i = 0; i < raft->peer_count; i++) {
		struct raft_heartbeat its = by_follower(raft, &raft->peers[i]);

		if (its.interval_ns < least.interval_ns &&
		    is_listening(raft, i))
			least = its;
	}
	return least;
}

static struct raft_heartbeat by_clocks(const struct raft *raft,
				       struct raft_heartbeat network)
{
	const int64_t half_ns = (network.interval_ns + 1) / 2;

	for (uint32_t i = 0; i < raft->members.count; i++) {
		const struct peer *peer = &raft->peers[i];
		const bool self = i == raft->self_position;
		uint32_t condition =
			self ? fitness_condition(raft) : peer->condition;
		int64_t bound_ns =
			self ? own_bound_ns(raft) : peer->progress.bound_ns;
		int64_t patience_ns = self ? rtt_patience_ns(raft)
					   : peer->progress.patience_ns;

		if (!members_votes(&raft->members, i) ||
		    (!self && !is_listening(raft, i)))
			continue;
		if (condition & RAFT_UNFIT_CLOCK)
			return (struct raft_heartbeat){
				half_ns, RAFT_HEARTBEAT_UNSYNCED, peer->id};
		/* Halve the heartbeat interval if a voter's clock has an error
		 * bound wider than that interval. A distant voter may have a
		 * wider bound, up to a fifth of its election timeout, because
		 * its long round trip alone widens the bound. */
		if (bound_ns > MAX(network.interval_ns,
				   patience_ns / HEARTBEAT_PER_TIMEOUT))
			return (struct raft_heartbeat){
				half_ns, RAFT_HEARTBEAT_BOUND, peer->id};
	}
	return network;
}

void heartbeat_choose(struct raft *raft)
{
	raft->heartbeat = by_clocks(raft, by_network(raft));
}

void heartbeat_hear(struct raft *raft, struct peer *peer,
		    const struct raft_message *reply)
{
	int64_t told_ns = reply->append_reply.patience_ns;
	int64_t most_ns = usual_ns(raft);

	if (told_ns > 0) {
		told_ns = MAX(told_ns, HEARTBEAT_PATIENCE_LEAST_NS);
		most_ns = told_ns / 2;
	}
	peer->progress.patience_ns = MAX(told_ns, 0);
	peer->progress.bound_ns = reply->append_reply.bound_ns;
	if (raft->heartbeat.interval_ns > most_ns &&
	    peer_is_served(raft, (uint32_t)(peer - raft->peers)))
		raft->heartbeat_deadline_raw_ns = raft->now.raw_ns;
}

uint32_t heartbeat_per_round(const struct raft *raft, uint32_t most)
{
	int64_t interval_ns = raft->heartbeat.interval_ns;

	if (interval_ns <= usual_ns(raft))
		return most;
	return (uint32_t)((most * usual_ns(raft) + interval_ns - 1) /
			  interval_ns);
}

/* ---- the follower ---- */

void heartbeat_follow(struct raft *raft, int64_t interval_ns)
{
	interval_ns =
		MIN(MAX(interval_ns, 0), raft->config.election_timeout_max_ns);
	raft->heartbeat = (struct raft_heartbeat){
		interval_ns, RAFT_HEARTBEAT_LEADER, raft->leader};
	detector_expect(&raft->detector, usual_ns(raft), interval_ns);
}

void heartbeat_tell(const struct raft *raft, struct raft_message *reply)
{
	reply->append_reply.patience_ns = rtt_patience_ns(raft);
	reply->append_reply.bound_ns = own_bound_ns(raft);
}

struct raft_heartbeat heartbeat_now(const struct raft *raft)
{
	const struct raft_heartbeat *known = &raft->heartbeat;

	if (raft->role == RAFT_LEADER ||
	    (known->from == RAFT_HEARTBEAT_LEADER && known->interval_ns > 0 &&
	     known->node == raft->leader))
		return *known;
	return (struct raft_heartbeat){rtt_heartbeat_ns(raft),
				       RAFT_HEARTBEAT_UNKNOWN, RAFT_NOBODY};
}
