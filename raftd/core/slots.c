/* Elections that do not collide: followers stand in turn, on cluster time.
 *
 *	leader's last message     turns of slots of width w on cluster time
 *	|<------ timeout ------>|...|1|2|3|1|2|3|..
 *				    ^ the first in line stands here, and
 *				      the next one only a slot later
 *
 * All nodes cut cluster time into the same turns and slots. After its timeout,
 * each follower stands in its own slot of the first whole turn. By then it has
 * heard the node before it in line. The leader tells the followers their order,
 * with the best successor first (fitness.h). A follower that was told nothing
 * counts ids upwards from the leader's. w is more than twice the clock's error
 * bound plus a round trip. It is rounded up to a power of two, because each
 * node knows slightly different values.
 *
 * A slot only moves a deadline within the span from which it would otherwise be
 * drawn at random, and only for the first attempt. So a wrong cluster clock can
 * make a first attempt collide, but not the later ones (I12).
 */
#include "raftd/core/internal.h"

#include "common/check.h"

/* Returns the width of a slot, the span of time in which only one follower
 * stands for election. If the clock's error interval alone is wider than
 * timeout_ns, slots are useless. The width of that interval is then returned as
 * it is. */
static uint64_t slots_width_ns(const struct raft *raft, int64_t timeout_ns)
{
	const struct interval *time = &raft->now.cluster;
	uint64_t least_ns = (uint64_t)time->high_ns - (uint64_t)time->low_ns;
	uint64_t width_ns = 1;

	if (least_ns > (uint64_t)timeout_ns)
		return least_ns;
	least_ns += (uint64_t)rtt_over_quorum_ns(raft);
	while (width_ns <= least_ns)
		width_ns *= 2;
	return width_ns;
}

/* Returns the number of election slots: one for each voter that does not lead.
 */
static uint32_t slots_count(const struct raft *raft)
{
	uint32_t leader = members_position(&raft->members, raft->leader);

	return members_voter_count(&raft->members) -
	       members_votes(&raft->members, leader);
}

/* Returns this node's place in the order in which followers stand for election,
 * from 0 to slots_count() - 1. */
static uint32_t slots_rank(const struct raft *raft)
{
	uint32_t told = raft->fitness.rank;
	uint32_t rank = 0;

	if (told > 0 && told <= slots_count(raft))
		return told - 1;
	for (uint32_t i = 0; i < raft->members.count; i++) {
		uint32_t id = raft->members.ids[i];
		bool wraps = raft->config.self < raft->leader;
		bool after_leader = id > raft->leader;
		bool before_self = id < raft->config.self;

		if (members_votes(&raft->members, i) && id != raft->leader &&
		    (wraps ? after_leader || before_self
			   : after_leader && before_self))
			rank++;
	}
	return rank;
}

const char *slots_why_not(const struct raft *raft, int64_t timeout_ns)
{
	const struct interval *time = &raft->now.cluster;

	if (raft->role == RAFT_LEADER)
		return "it leads";
	if (raft->role != RAFT_FOLLOWER || raft->leader == RAFT_NOBODY)
		return "a first attempt failed";
	if (!members_votes(&raft->members, raft->self_position))
		return "it does not vote";
	if (!raft->now.usable || interval_is_empty(*time))
		return "there is no cluster time";
	if (rtt_over_quorum_ns(raft) == 0)
		return "no round trips are known";
	if (slots_width_ns(raft, timeout_ns) >
	    (uint64_t)timeout_ns / slots_count(raft) / 2)
		return "bound and round trip are too wide for the timeout";
	return "";
}

bool slots_wait_ns(const struct raft *raft, int64_t timeout_ns,
		   int64_t *wait_ns)
{
	const struct interval *time = &raft->now.cluster;

	if (slots_why_not(raft, timeout_ns)[0] != '\0')
		return false;

	uint32_t count = slots_count(raft);
	uint64_t slot_ns = slots_width_ns(raft, timeout_ns);

	CHECK(count > 0);

	int64_t width_ns = (int64_t)slot_ns;
	int64_t turn_ns = width_ns * count;
	int64_t from_ns = time->low_ns + (time->high_ns - time->low_ns) / 2;

	from_ns = (from_ns % turn_ns + timeout_ns % turn_ns) % turn_ns;
	*wait_ns = (turn_ns - from_ns) % turn_ns + slots_rank(raft) * width_ns;
	CHECK(*wait_ns < timeout_ns);
	return true;
}
