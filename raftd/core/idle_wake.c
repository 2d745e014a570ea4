/* Ends the idle state, in which the leader of a cluster without clients sends
 * heartbeats rarely (idle.h). A follower then expects heartbeats at the usual
 * interval again. */
#include "raftd/core/internal.h"

/* Ends this follower's rest, a time in which it expects no heartbeat, and
 * restarts its election timer. Other followers that still rest assume that the
 * leader lives, and would refuse our pre-vote. So an empty message is sent to
 * wake each of them. */
static void end_rest(struct raft *raft)
{
	raft->leader_heard_raw_ns = raft->now.raw_ns;
	election_timer_reset(raft);
	for (uint32_t i = 0; i < raft->members.count; i++)
		if (i != raft->self_position &&
		    raft->members.ids[i] != raft->leader)
			raft_send(raft, RAFT_MSG_APPEND_REPLY,
				  raft->members.ids[i]);
}

void idle_end(struct raft *raft)
{
	raft->idle.needed_raw_ns = raft->now.raw_ns;
	if (raft->role != RAFT_FOLLOWER || raft->leader == RAFT_NOBODY)
		return;
	if (raft->idle.told)
		append_accept(raft);
	if (idle_rest_ns(raft) > 0)
		end_rest(raft);
}

void idle_hear(struct raft *raft, const struct raft_message *message)
{
	if (raft->role == RAFT_LEADER)
		peer_meet(raft, message->from)->progress.idle =
			message->type == RAFT_MSG_APPEND_REPLY &&
			message->append_reply.idle;
	else if (message->from != raft->leader)
		idle_end(raft);
}
