/* Builds a follower's answer to its leader. The answer says which entries the
 * follower's disk holds, and carries reports from other parts of the core. It
 * is sent after AppendEntries. A finished write, a snapshot, a client on an
 * idle node, or the end of a reader lease also causes an answer. */
#include "raftd/core/internal.h"

#include <sys/param.h>

/* Returns the last index that is durable here and known to agree with the
 * present leader's log. */
uint64_t append_match(const struct raft *raft)
{
	return MIN(raft->durable_index, raft->verified_index);
}

struct raft_message *append_answer(struct raft *raft, bool accepted)
{
	struct raft_message *reply =
		raft_send(raft, RAFT_MSG_APPEND_REPLY, raft->leader);

	reply->append_reply.accepted = accepted;
	reply->append_reply.filling = raft->filling;
	reply->append_reply.budget = raft->own_budget;
	reply->append_reply.full = raft_is_full(raft);
	/* The leader numbers its requests for answers (rounds). Echoing that
	 * number confirms that the leader still leads. A joining node without a
	 * membership must not confirm that. */
	if (raft->membership.count > 0) {
		reply->append_reply.round = raft->leader_round;
		reply->append_reply.renewal_ns = raft->renewal.echo_ns;
	}
	fitness_tell(raft, reply);
	reply->append_reply.idle = raft->idle.told = idle_is(raft);
	heartbeat_tell(raft, reply);
	readers_tell(raft, reply);
	repair_tell(raft, reply);
	present_ask(raft, reply);
	return reply;
}

void append_accept(struct raft *raft)
{
	raft->answered_match = append_match(raft);
	append_answer(raft, true)->append_reply.match_index =
		raft->answered_match;
}

void append_answer_durable(struct raft *raft)
{
	if (raft->role == RAFT_FOLLOWER && raft->leader != RAFT_NOBODY &&
	    append_match(raft) > raft->answered_match)
		append_accept(raft);
}

/* Called when this node is about to stop. Gives up the lease by which this
 * follower answers reads. The leader's commits wait for each follower with such
 * a lease, and need not wait for this node any more. */
void append_give_up_lease(struct raft *raft)
{
	uint64_t session = raft->reader.session;
	struct raft_message *reply;

	if (!readers_is_attentive(raft) || raft->leader == RAFT_NOBODY)
		return;
	readers_begin_session(raft);
	reply = append_answer(raft, true);
	reply->append_reply.match_index = raft->answered_match;
	reply->append_reply.session = session;
	reply->append_reply.received_index = UINT64_MAX;
}
