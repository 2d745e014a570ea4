/* Elections: pre-vote, candidacy, taking office, check-quorum.
 *
 * All deadlines are on the raw clock, so a wrong cluster clock cannot affect
 * them (I12). Pre-vote (thesis 9.6) asks first whether a quorum would vote;
 * only then does the term rise. So a node that was cut off disturbs nobody when
 * it returns. Check-quorum (thesis 6.2): a leader that a quorum no longer
 * answers steps down.
 */
#include "raftd/core/internal.h"

#include <stdio.h>

#include "common/check.h"

/* Returns true if this node may stand for election. A voter may. So may a
 * former voter until it knows that its removal is committed, because it may
 * have the only copy of that entry (thesis 4.2.2). */
bool election_may_stand(const struct raft *raft)
{
	return founding_is_done(raft) && !repair_is_active(raft) &&
	       (members_votes(&raft->members, raft->self_position) ||
		(raft->voted_before &&
		 raft->commit_index < raft->membership.index));
}

/* Returns the index of the last command above the commit index, or 0. This new
 * leader does not know whether an earlier leader committed those commands, so
 * reads must not depend on them (G4). */
static uint64_t limbo_find_last_command(const struct raft *raft)
{
	for (uint64_t i = log_last_index(&raft->log); i > raft->commit_index;
	     i--)
		if (log_at(&raft->log, i)->kind == RAFT_ENTRY_COMMAND)
			return i;
	return 0;
}

/* Appends the first entry of the term. Cluster time runs on this leader's clock
 * from now on. The entry's data gives the same instant by the previous leader's
 * clock and by ours, so that old timestamps can be converted (I3). */
static enum rfs_err append_first_of_term(struct raft *raft)
{
	uint64_t old_epoch = lease_clock_newest(&raft->clock);
	struct interval old = lease_clock_at(&raft->clock, old_epoch,
					     raft->now.raw_ns);
	struct raft_stamp last = log_last_stamp(&raft->log);
	int64_t start_ns = present_start_ns(raft);
	uint8_t image[RAFT_HANDOVER_BYTES];

	if (!interval_is_empty(old) && start_ns < old.low_ns)
		start_ns = old.low_ns;
	raft->timeline =
		timestamp_open(raft->term, raft->now.raw_ns, last, start_ns);
	present_carry(raft);
	raft_handover_encode(
		&(struct raft_handover){
			.old_epoch = interval_is_empty(old) ? 0 : old_epoch,
			.old = old,
			.new_ts_ns = raft->timeline.ts_ns,
			.max_rate_ppb = raft->config.max_rate_ppb,
		},
		image);
	return raft_append_own(raft, RAFT_ENTRY_NOOP, image, sizeof(image));
}

static void become_leader(struct raft *raft)
{
	char voters[MEMBERS_TEXT_MAX];
	char why[MEMBERS_TEXT_MAX + 32];

	CHECK(members_is_quorum(&raft->members, raft->votes));
	CHECK(raft->voted_for == raft->config.self);
	snprintf(why, sizeof(why), "votes %s of %u",
		 members_text(&raft->members, raft->votes, voters),
		 members_voter_count(&raft->members));
	role_set(raft, RAFT_LEADER, why);
	raft->leader = raft->config.self;
	raft->campaigns = 0;
	raft->supported_term = raft->term;
	raft->counters.elections_won++;
	raft->limbo_last_command = limbo_find_last_command(raft);
	raft->term_first_index = log_last_index(&raft->log) + 1;
	raft->c1_settled = false;
	raft->relinquished_index = 0;
	raft->absent_own_index = 0;
	renewal_start_leading(raft);
	raft->c1_deadline_raw_ns = RAFT_NEVER;
	for (uint32_t i = 0; i < raft->peer_count; i++)
		raft->peers[i].heard_raw_ns = raft->now.raw_ns;
	if (append_first_of_term(raft) != RFS_ERR_OK) {
		raft_story(raft, "no room for the first entry of a term");
		become_follower(raft, raft->term, RAFT_NOBODY);
		return;
	}
	replicate_start(raft);
	fitness_start_leading(raft);
	replicate_heartbeat(raft);
}

void election_request_vote(struct raft *raft, uint32_t to)
{
	struct raft_message *m = raft_send(raft, RAFT_MSG_VOTE, to);
	bool pre = raft->role == RAFT_PRECANDIDATE;

	m->term = pre ? raft->term + 1 : raft->term;
	m->vote.pre = pre;
	m->vote.transfer = !pre && raft->transferred;
	m->vote.last_index = log_last_index(&raft->log);
	m->vote.last_term = log_last_term(&raft->log);
	present_ask(raft, m);
}

static void request_votes(struct raft *raft)
{
	present_begin_campaign(raft);
	for (uint32_t i = 0; i < raft->members.count; i++)
		if (i != raft->self_position &&
		    members_votes(&raft->members, i))
			election_request_vote(raft, raft->members.ids[i]);
}

static uint32_t own_vote(const struct raft *raft)
{
	return members_votes(&raft->members, raft->self_position)
		       ? 1u << raft->self_position
		       : 0;
}

static void campaign(struct raft *raft, bool transfer)
{
	raft->term++;
	raft->voted_for = raft->config.self;
	raft->hard_state_changed = true;
	raft->transferred = transfer;
	raft->votes = own_vote(raft);
	raft->votes_support = raft->supported_term;
	raft->leader = RAFT_NOBODY;
	raft->counters.elections_started++;
	raft->campaigns++;
	role_set(raft, RAFT_CANDIDATE, "");
	election_timer_reset(raft);
	request_votes(raft);
	election_vote_counted(raft);
}

void election_start(struct raft *raft, bool transfer)
{
	CHECK(raft->role != RAFT_LEADER);
	CHECK(election_may_stand(raft));
	reads_fail(raft);
	if (transfer) {
		campaign(raft, true);
		return;
	}
	raft->leader = RAFT_NOBODY;
	raft->votes = own_vote(raft);
	role_set(raft, RAFT_PRECANDIDATE, "");
	election_timer_reset(raft);
	request_votes(raft);
	election_vote_counted(raft);
}

void election_begin(struct raft *raft)
{
	if (election_may_stand(raft) && !fitness_yields(raft)) {
		election_start(raft, false);
		return;
	}
	if (raft->role != RAFT_FOLLOWER || raft->leader != RAFT_NOBODY)
		become_follower(raft, raft->term, RAFT_NOBODY);
	election_timer_reset(raft);
}

void election_vote_counted(struct raft *raft)
{
	if (!members_is_quorum(&raft->members, raft->votes))
		return;
	if (raft->role == RAFT_PRECANDIDATE)
		campaign(raft, false);
	else if (raft->role == RAFT_CANDIDATE)
		become_leader(raft);
}

bool election_hears_leader(struct raft *raft)
{
	if (raft->role == RAFT_LEADER)
		return true;
	if (raft->leader == RAFT_NOBODY)
		return false;

	return !peer_meet(raft, raft->leader)->lost &&
	       raft->now.raw_ns - raft->leader_heard_raw_ns <
		       rtt_election_timeout_ns(raft);
}

void election_peer_lost(struct raft *raft, uint32_t peer)
{
	struct peer *lost = peer_find(raft, peer);

	if (!lost || peer == raft->config.self) {
		raft->counters.messages_dropped++;
		return;
	}
	lost->lost = true;
	if (raft->role == RAFT_FOLLOWER && raft->leader == peer) {
		raft_story(raft, "leader %u lost", peer);
		election_begin(raft);
	}
}

/* Records a notice from a node's supervisor that its raftd died while it led
 * term_led. A dead leader's lease is over, so the next leader need not wait for
 * that lease to end (G2, I11). If the dead node is our present leader, an
 * election begins. */
void election_death(struct raft *raft, uint32_t node, uint64_t term_led)
{
	struct peer *dead = peer_find(raft, node);

	if (!dead || node == raft->config.self || term_led == 0) {
		raft->counters.messages_dropped++;
		return;
	}
	if (dead->died_term < term_led)
		dead->died_term = term_led;
	if (term_led == raft->term && raft->leader == node)
		election_peer_lost(raft, node);
}

void election_check_quorum(struct raft *raft)
{
	CHECK(raft->role == RAFT_LEADER);
	if (raft->now.raw_ns < majority_deadline_ns(raft))
		return;
	raft_story(raft, "no quorum answers");
	become_follower(raft, raft->term, RAFT_NOBODY);
}
