/* Rescue: makes this node the only member of a new cluster. */
#include "raftd/core/rescue.h"

#include "common/check.h"
#include "raftd/core/internal.h"

bool raft_may_rescue(const struct raft *raft)
{
	/* In a rescue, this node continues as the only member. Normally no
	 * second rescue may begin during the first. The exception is a log that
	 * was damaged meanwhile. No peer is left to repair that log, so a
	 * second rescue must accept the loss.
	 *
	 * The entry with the newest membership must be durable, because the
	 * next start must find this node among the members.
	 */
	return founding_is_done(raft) &&
	       (!configure_is_in_rescue(raft) || repair_is_active(raft)) &&
	       raft->leader == RAFT_NOBODY &&
	       raft->durable_index >= raft->membership.index &&
	       raft_membership_find(&raft->membership, raft->config.self);
}

void rescue_start(struct raft *raft)
{
	if (!raft_may_rescue(raft)) {
		raft_story(raft, "refuses to go on alone");
		return;
	}
	raft_story(raft, "goes on alone, in a new lineage");
	/* Stop waiting for entries that this disk has lost: no member is left
	 * that could send them. */
	raft->floor = (struct raft_floor){ 0 };
	raft->alone_index = 0; /* forget the entry of an earlier rescue */
	founding_renew(raft, RAFT_ALONE);
	become_follower(raft, raft->term, RAFT_NOBODY);
	configure_alone(raft);
	election_timer_start(raft);
}

static void append_alone(struct raft *raft)
{
	struct raft_membership next = raft->membership;

	/* If the log has no room, the next step tries again. */
	if (raft_append_membership(raft, &next) == RFS_ERR_OK)
		raft->alone_index = next.index;
}

void rescue_advance(struct raft *raft)
{
	CHECK(raft->role == RAFT_LEADER);
	CHECK(raft->commit_index >= raft->alone_index);
	if (raft->alone_index == 0) {
		append_alone(raft);
		return;
	}
	raft->founding.state.phase = RAFT_FOUNDED;
	raft->hard_state_changed = true;
	raft_story(raft, "is a cluster of its own");
}
