/* Changes of the membership (thesis, chapter 4).
 *
 *	ADD	  learner   .. caught up ..>  joint  -- committed -->  voter
 *	REPLACE	  the same, and the voter it replaces leaves with the joint one
 *	REMOVE	  joint	 -- committed -->  gone	      (a learner: at once)
 *
 * The newest CONFIG entry is in force (configure_log.c). One change at a time:
 * a leader appends the next membership only after the previous one and an entry
 * of its own term are committed. So any two logs that could elect a leader have
 * equal or neighbouring memberships, and the quorums of neighbours always
 * overlap.
 *
 * A leader that is no longer among the voters leads until its removal is
 * committed, and then hands over (4.2.2). The leader tells a removed node of
 * its removal. If that node never hears of it, the others refuse its pre-votes.
 */
#include "raftd/core/internal.h"

#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/units.h"

/* For this many election timeouts, a removed node still gets heartbeats. They
 * tell it that its removal is committed. */
#define CONFIGURE_TELL_TIMEOUTS 4
/* A witness may become a voter while it is this far behind the leader. */
#define WITNESS_ROUND_NS (5 * NS_PER_SEC)

/* ---- helpers for building a membership ---- */

/* Returns a joint membership whose old and new voters are both the present
 * voters. The caller then changes the new set. */
static struct raft_membership make_joint(const struct raft *raft)
{
	struct raft_membership next = raft->membership;

	CHECK(!next.joint);
	next.joint = true;
	for (uint32_t i = 0; i < next.count; i++)
		next.members[i].voter_before = next.members[i].voter;
	return next;
}

static struct raft_member *find(struct raft_membership *membership, uint32_t id)
{
	for (uint32_t i = 0; i < membership->count; i++)
		if (membership->members[i].id == id)
			return &membership->members[i];
	return NULL;
}

static void drop(struct raft_membership *membership, uint32_t at)
{
	membership->count--;
	memmove(&membership->members[at], &membership->members[at + 1],
		(membership->count - at) * sizeof(membership->members[0]));
}

static bool can_change(const struct raft *raft)
{
	return configure_is_committed(raft) && !raft->membership.joint &&
	       !configure_is_in_rescue(raft) &&
	       raft->commit_index >= raft->term_first_index &&
	       raft->transfer_to == RAFT_NOBODY;
}

/* ---- changes that an operator asks for ---- */

static void set_about(struct raft_member *member,
		      const struct raft_configure *request)
{
	member->about_bytes = (uint16_t)request->about_bytes;
	if (request->about_bytes)
		memcpy(member->about, request->about, request->about_bytes);
}

static enum rfs_err add(const struct raft_configure *request,
			struct raft_membership *next)
{
	struct raft_member *member = &next->members[next->count];
	uint32_t replaces = RAFT_NOBODY;

	if (request->node <= next->last_id)
		return RFS_ERR_EXIST;
	if (request->change == RAFT_CHANGE_REPLACE) {
		const struct raft_member *old = find(next, request->replaces);

		if (!old)
			return RFS_ERR_NOENT;
		replaces = request->replaces;
		if (!old->voter)
			return RFS_ERR_INVALID;
		for (uint32_t i = 0; i < next->count; i++)
			if (next->members[i].replaces == replaces)
				return RFS_ERR_INVALID;
	}
	if (next->count == RAFT_NODES_MAX)
		return RFS_ERR_FULL;
	*member = (struct raft_member){
		.id = request->node,
		.promote = request->change != RAFT_CHANGE_ADD_LEARNER,
		.replaces = replaces,
	};
	set_about(member, request);
	next->count++;
	next->last_id = request->node;
	return RFS_ERR_OK;
}

static enum rfs_err remove_member(const struct raft *raft, uint32_t node,
				  struct raft_membership *next)
{
	struct raft_member *member = find(next, node);

	if (!member)
		return RFS_ERR_NOENT;
	if (!member->voter) {
		drop(next, (uint32_t)(member - next->members));
		return RFS_ERR_OK;
	}
	if (members_is_alone(&raft->members, node))
		return RFS_ERR_INVALID;
	*next = make_joint(raft);
	find(next, node)->voter = false;
	/* A learner that was to replace the removed node is still promoted. */
	for (uint32_t i = 0; i < next->count; i++)
		if (next->members[i].replaces == node)
			next->members[i].replaces = RAFT_NOBODY;
	return RFS_ERR_OK;
}

static enum rfs_err change_member(const struct raft_configure *request,
				  struct raft_membership *next)
{
	struct raft_member *member = find(next, request->node);

	if (!member)
		return RFS_ERR_NOENT;
	if (request->change == RAFT_CHANGE_ABOUT) {
		set_about(member, request);
		return RFS_ERR_OK;
	}
	if (member->voter || member->promote)
		return RFS_ERR_EXIST;
	member->promote = true;
	return RFS_ERR_OK;
}

/* Computes in *next the membership that results from the request. */
static enum rfs_err plan(const struct raft *raft,
			 const struct raft_configure *request,
			 struct raft_membership *next)
{
	*next = raft->membership;
	if (request->node == RAFT_NOBODY ||
	    request->about_bytes > RAFT_ABOUT_MAX)
		return RFS_ERR_INVALID;
	switch (request->change) {
	case RAFT_CHANGE_ADD:
	case RAFT_CHANGE_ADD_LEARNER:
	case RAFT_CHANGE_REPLACE:
		return add(request, next);
	case RAFT_CHANGE_REMOVE:
		return remove_member(raft, request->node, next);
	case RAFT_CHANGE_PROMOTE:
	case RAFT_CHANGE_ABOUT:
		return change_member(request, next);
	}
	return RFS_ERR_INVALID;
}

/* Returns true if a majority of the voters in `next` was heard lately, so that
 * they could commit entries. */
static bool would_answer(const struct raft *raft,
			 const struct raft_membership *next)
{
	int64_t silence_max_ns = 2 * rtt_election_timeout_ns(raft);
	uint32_t voters = 0, heard = 0;

	for (uint32_t i = 0; i < next->count; i++) {
		uint32_t id = next->members[i].id;
		uint32_t at = members_position(&raft->members, id);

		if (!next->members[i].voter)
			continue;
		voters++;
		heard += id == raft->config.self ||
			 (at != MEMBERS_NONE &&
			  raft->now.raw_ns - raft->peers[at].heard_raw_ns <
				  silence_max_ns);
	}
	return 2 * heard > voters;
}

static enum rfs_err try(struct raft *raft, const struct raft_configure *request)
{
	struct raft_membership next;
	enum rfs_err err;

	if (raft->role != RAFT_LEADER || raft->transfer_to != RAFT_NOBODY)
		return RFS_ERR_NOT_LEADER;
	if (!can_change(raft))
		return reads_own_term_committed(raft) ? RFS_ERR_BUSY :
							RFS_ERR_NOT_LEADER;
	err = plan(raft, request, &next);
	if (err != RFS_ERR_OK)
		return err;
	if (next.joint && !would_answer(raft, &next))
		return RFS_ERR_NO_QUORUM;
	if (!log_has_room(&raft->log, RAFT_MEMBERSHIP_BYTES_MAX))
		raft_compact_fully(raft);
	if (!log_has_room(&raft->log, RAFT_MEMBERSHIP_BYTES_MAX))
		return RFS_ERR_FULL;
	return raft_append_membership(raft, &next);
}

void configure_request(struct raft *raft, const struct raft_configure *request)
{
	enum rfs_err err = try(raft, request);
	bool taken = err == RFS_ERR_OK;

	if (!taken)
		raft_story(raft, "refuses to change the members  %s",
			   rfs_err_name(err));
	raft->proposals_done[raft->proposal_done_count++] =
		(struct raft_proposal_done){
			.id = request->id,
			.err = err,
			.index = taken ? log_last_index(&raft->log) : 0,
			.term = taken ? raft->term : 0,
		};
}

/* ---- changes that the leader makes by itself ---- */

/* The joint membership is committed. Appends the membership that has only the
 * new voters. */
static void finish_joint(struct raft *raft)
{
	struct raft_membership next = raft->membership;

	next.joint = false;
	for (uint32_t i = next.count; i-- > 0;) {
		struct raft_member *member = &next.members[i];

		if (member->voter_before && !member->voter)
			drop(&next, i);
		else
			member->voter_before = false;
	}
	/* If the log has no room, the next step tries again. */
	if (raft_append_membership(raft, &next) != RFS_ERR_OK)
		raft_story(raft, "no room to end the change of members");
}

static void promote(struct raft *raft, uint32_t id)
{
	struct raft_membership next = make_joint(raft);
	struct raft_member *member = find(&next, id);

	if (member->replaces != RAFT_NOBODY)
		find(&next, member->replaces)->voter = false;
	member->voter = true;
	member->promote = false;
	member->replaces = RAFT_NOBODY;
	if (would_answer(raft, &next) &&
	    raft_append_membership(raft, &next) == RFS_ERR_OK)
		raft_story(raft, "%u has caught up: it will vote", id);
}

/* Returns true if a learner may become a voter.
 *
 * The learner catches up in rounds. Each round must reach the entry that was
 * last when the round began. The last round must have taken at most an election
 * timeout, so that the missing entries delay no commit by more. The leader asks
 * for answers only at intervals, so one such interval is subtracted from the
 * round's time.
 *
 * A witness may take WITNESS_ROUND_NS instead. Under load, a witness on a slow
 * link stays a few seconds behind even as a voter (STORAGE.md N10).
 *
 * The learner's host must also have the file data that commands name. A voter
 * without that data is of no use when other nodes are lost.
 */
static bool has_caught_up(struct raft *raft, struct peer *peer)
{
	struct catchup *c = &peer->catchup;
	int64_t took_ns = raft->now.raw_ns - c->began_raw_ns -
			  replicate_round_every_ns(raft);
	int64_t allowed_ns = rtt_election_timeout_ns(raft);
	bool ended = c->to_index != 0 && peer->progress.acked_round >= c->round &&
		     peer->progress.match_index >= c->to_index;

	if (peer->condition & RAFT_UNFIT_WITNESS)
		allowed_ns = MAX(allowed_ns, WITNESS_ROUND_NS);
	if (ended && !peer->filling && took_ns <= allowed_ns)
		return true;
	if (ended || c->to_index == 0)
		*c = (struct catchup){
			.to_index = log_last_index(&raft->log),
			.round = raft->round + 1,
			.began_raw_ns = raft->now.raw_ns,
		};
	return false;
}

static void look_at_learners(struct raft *raft)
{
	for (uint32_t i = 0; i < raft->members.count; i++)
		if (raft->membership.members[i].promote &&
		    has_caught_up(raft, &raft->peers[i])) {
			promote(raft, raft->members.ids[i]);
			return;
		}
}

static void look_at_leavers(struct raft *raft)
{
	for (uint32_t i = raft->members.count; i < raft->peer_count; i++) {
		struct peer *peer = &raft->peers[i];

		if (peer->left_index == 0 ||
		    peer->left_index > raft->commit_index)
			continue;
		if (peer->left_until_raw_ns == 0)
			peer->left_until_raw_ns =
				raft->now.raw_ns +
				CONFIGURE_TELL_TIMEOUTS *
					rtt_election_timeout_ns(raft);
		else if (raft->now.raw_ns >= peer->left_until_raw_ns)
			peer->left_index = 0;
	}
}

void configure_advance(struct raft *raft)
{
	look_at_leavers(raft);
	if (raft->commit_index < raft->term_first_index ||
	    !configure_is_committed(raft) || raft->transfer_to != RAFT_NOBODY)
		return;
	if (configure_is_in_rescue(raft))
		rescue_advance(raft);
	else if (raft->membership.joint)
		finish_joint(raft);
	else if (!members_votes(&raft->members, raft->self_position))
		transfer_to_best(raft);
	else
		look_at_learners(raft);
}
