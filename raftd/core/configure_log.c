/* The membership in force, and the standing of a node in it.
 *
 * The newest CONFIG entry of the log is in force, committed or not
 * (thesis 4.1). When a truncation removes it, the one before is looked up in
 * the log. configure.c decides which entries a leader appends.
 */
#include "raftd/core/internal.h"

#include "common/check.h"

/* ---- the newest membership ---- */

static struct raft_membership bootstrap(const struct raft_config *config)
{
	struct raft_membership membership = {.count = config->member_count};

	for (uint32_t i = 0; i < config->member_count; i++) {
		membership.members[i] = config->members[i];
		membership.members[i].voter = true;
		membership.last_id = config->members[i].id;
	}
	return membership;
}

static bool parse(const struct raft_entry *entry,
		  struct raft_membership *membership)
{
	return raft_membership_decode(entry->data, entry->bytes, membership) ==
		       RFS_ERR_OK &&
	       membership->index == entry->index;
}

/* Returns the membership in force at `index`, which must not be below the
 * snapshot's index. */
static struct raft_membership look_up(const struct raft *raft, uint64_t index)
{
	struct raft_membership membership;

	for (; index > raft->snapshot.index; index--) {
		const struct raft_entry *entry = log_at(&raft->log, index);

		if (entry->kind == RAFT_ENTRY_CONFIG) {
			CHECK(parse(entry, &membership));
			return membership;
		}
	}
	return raft->membership_base;
}

bool raft_membership_at(const struct raft *raft, uint64_t index,
			struct raft_membership *membership)
{
	if (index < raft->snapshot.index || index > log_last_index(&raft->log))
		return false;
	*membership = index >= raft->membership.index ? raft->membership
						      : look_up(raft, index);
	return true;
}

const struct raft_membership *raft_membership(const struct raft *raft)
{
	return &raft->membership;
}

static void tell_story(const struct raft *raft)
{
	const struct members *m = &raft->members;
	uint32_t learners = ((1u << m->count) - 1) & ~(m->voters | m->before);
	char voters[MEMBERS_TEXT_MAX], before[MEMBERS_TEXT_MAX];
	char others[MEMBERS_TEXT_MAX];

	raft_story(raft, "members: voters %s%s%s%s%s",
		   members_text(m, m->voters, voters),
		   m->before ? "  before " : "",
		   members_text(m, m->before, before),
		   learners ? "  learners " : "",
		   members_text(m, learners, others));
}

static bool votes_in(const struct raft_membership *membership, uint32_t id)
{
	const struct raft_member *member = raft_membership_find(membership, id);

	return member && (member->voter || member->voter_before);
}

/* Returns the membership before the newest one. If the newest one comes from
 * the snapshot, returns the snapshot's membership. */
static struct raft_membership membership_before(const struct raft *raft)
{
	if (raft->membership.index <= raft->snapshot.index)
		return raft->membership_base;
	return look_up(raft, raft->membership.index - 1);
}

bool configure_is_in_rescue(const struct raft *raft)
{
	return raft->founding.state.phase == RAFT_ALONE;
}

/* For a rescue, in which this node goes on alone: makes this node the only
 * member and voter of *membership. */
static void reduce_to_self(const struct raft *raft,
			   struct raft_membership *membership)
{
	const struct raft_member *self =
		raft_membership_find(membership, raft->config.self);

	CHECK(self);
	membership->members[0] = *self;
	membership->members[0].voter = true;
	membership->members[0].voter_before = false;
	membership->members[0].promote = false;
	membership->members[0].replaces = RAFT_NOBODY;
	membership->count = 1;
	membership->joint = false;
}

static void go_by(struct raft *raft, const struct raft_membership *membership)
{
	struct raft_membership before;

	raft->membership = *membership;
	if (configure_is_in_rescue(raft))
		reduce_to_self(raft, &raft->membership);
	membership = &raft->membership;
	raft->membership_changed = true;
	members_load(&raft->members, membership);
	peers_arrange(raft);
	raft->self_position =
		members_position(&raft->members, raft->config.self);
	before = membership_before(raft);
	raft->voted_before = votes_in(&before, raft->config.self);
}

/* Call it when the membership has changed. A candidate gives up, because it
 * counted votes by the old membership. The election timer restarts, because a
 * node that has become a voter needs it. */
static void settle(struct raft *raft)
{
	tell_story(raft);
	if (raft->role == RAFT_PRECANDIDATE || raft->role == RAFT_CANDIDATE)
		become_follower(raft, raft->term, RAFT_NOBODY);
	if (raft->role == RAFT_FOLLOWER)
		election_timer_reset(raft);
}

void configure_load(struct raft *raft, const struct raft_membership *at_base)
{
	struct raft_membership newest;

	raft->membership_base = at_base ? *at_base : bootstrap(&raft->config);
	newest = look_up(raft, log_last_index(&raft->log));
	go_by(raft, &newest);
	raft->membership_changed = false;
}

void configure_truncated(struct raft *raft)
{
	struct raft_membership newest;

	if (raft->membership.index <= log_last_index(&raft->log))
		return;
	newest = look_up(raft, log_last_index(&raft->log));
	go_by(raft, &newest);
	settle(raft);
}

void configure_rebased(struct raft *raft, const struct raft_membership *base)
{
	uint32_t count = raft->membership.count;
	uint64_t index = raft->membership.index;
	struct raft_membership newest;

	raft->membership_base = base ? *base : bootstrap(&raft->config);
	newest = look_up(raft, log_last_index(&raft->log));
	go_by(raft, &newest);
	if (newest.index != index || newest.count != count)
		settle(raft);
}

void configure_alone(struct raft *raft)
{
	struct raft_membership newest = raft->membership;

	go_by(raft, &newest);
	settle(raft);
}

void configure_compacted(struct raft *raft, uint64_t index)
{
	CHECK(raft_membership_at(raft, index, &raft->membership_base));
}

bool configure_is_nobody(const struct raft *raft)
{
	return raft->membership.count == 0 && !repair_is_active(raft);
}

bool configure_was_forgotten(const struct raft *raft,
			     const struct raft_membership *membership)
{
	return configure_is_nobody(raft) &&
	       votes_in(membership, raft->config.self);
}

bool configure_makes_sense(const struct raft *raft,
			   const struct raft_entry *entry)
{
	struct raft_membership membership;

	return parse(entry, &membership) &&
	       !configure_was_forgotten(raft, &membership);
}

/* ---- whether a node is a voter, a learner or removed ---- */

bool configure_is_committed(const struct raft *raft)
{
	return raft->commit_index >= raft->membership.index;
}

/* Ids are never reused. So a node that had an id and is missing from a
 * committed membership is removed for good. */
bool configure_is_removed(const struct raft *raft, uint32_t id)
{
	return id <= raft->membership.last_id && configure_is_committed(raft) &&
	       members_position(&raft->members, id) == MEMBERS_NONE;
}

enum raft_standing configure_standing(const struct raft *raft)
{
	uint32_t self = raft->config.self;

	if (members_votes(&raft->members, raft->self_position))
		return RAFT_VOTER;
	if (raft->self_position != MEMBERS_NONE)
		return RAFT_LEARNER;
	if (self > raft->membership.last_id)
		return RAFT_JOINER;
	return configure_is_removed(raft, self) ? RAFT_REMOVED : RAFT_LEAVING;
}

/* ---- the leader tells removed nodes of their removal ---- */

static void tell_of_leaving(struct raft *raft,
			    const struct raft_membership *before)
{
	for (uint32_t i = 0; i < before->count; i++) {
		uint32_t id = before->members[i].id;

		if (members_position(&raft->members, id) != MEMBERS_NONE ||
		    id == raft->config.self)
			continue;
		peer_meet(raft, id)->left_index = raft->membership.index;
		peer_meet(raft, id)->left_until_raw_ns = 0;
	}
}

void configure_lead(struct raft *raft)
{
	struct raft_membership before = membership_before(raft);

	for (uint32_t i = 0; i < raft->peer_count; i++) {
		raft->peers[i].catchup.to_index = 0;
		raft->peers[i].left_index = 0;
	}
	if (!configure_is_committed(raft))
		tell_of_leaving(raft, &before);
}

void configure_appended(struct raft *raft, const struct raft_entry *entry)
{
	struct raft_membership before = raft->membership, next;

	CHECK(parse(entry, &next));
	go_by(raft, &next);
	if (raft->role == RAFT_LEADER)
		tell_of_leaving(raft, &before);
	settle(raft);
}
