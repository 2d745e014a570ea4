/* Rounds, by which a leader confirms that it still leads.
 *
 * A round asks every follower whether it still follows. A read that needs a
 * quorum begins a round, and so does at least every
 * REPLICATE_HEARTBEATS_ROUND-th heartbeat. All appends carry the present
 * round's number. Other heartbeats only say that the leader lives, and get no
 * answer.
 */
#include "raftd/core/internal.h"

#define REPLICATE_HEARTBEATS_ROUND 3

void replicate_round(struct raft *raft)
{
	raft->round++;
	raft->round_raw_ns = raft->now.raw_ns;
	raft->heartbeats = 0;
	for (uint32_t i = 0; i < raft->peer_count; i++)
		raft->peers[i].progress.round_due = true;
}

uint32_t replicate_round_heartbeats(const struct raft *raft)
{
	return heartbeat_per_round(raft, REPLICATE_HEARTBEATS_ROUND);
}

int64_t replicate_round_every_ns(const struct raft *raft)
{
	return replicate_round_heartbeats(raft) * raft->heartbeat.interval_ns;
}

uint64_t replicate_round_confirmed(const struct raft *raft)
{
	uint64_t acked[RAFT_NODES_MAX];

	for (uint32_t i = 0; i < raft->members.count; i++)
		acked[i] = raft->peers[i].progress.acked_round;
	if (raft->self_position != MEMBERS_NONE)
		acked[raft->self_position] = raft->round;
	return members_reached(&raft->members, acked);
}
