/* Applies a change to a list of roles, and counts the worst set of voters. */
#include "raftd/roles.h"

#include <string.h>

#include "common/units.h"
#include "raftd/roster.h"

#define HEARD_NS NS_PER_SEC /* more than a heartbeat at rest */

static struct config_node node_of(const struct raft_member *member)
{
	struct config_node node;

	if (member == NULL || member->about_bytes == 0 ||
	    roster_parse(member, &node) != RFS_ERR_OK)
		return (struct config_node){.role = ROLE_DATA};
	return node;
}

static bool is_witness(const struct raft_member *member)
{
	return node_of(member).role == ROLE_WITNESS;
}

/* The changed node as the core will record it. */
static struct raft_member changed(const struct raft_membership *membership,
				  const struct raft_configure *change)
{
	const struct raft_member *before =
		raft_membership_find(membership, change->node);
	struct raft_member member = {.id = change->node};

	if (before != NULL)
		member = *before;
	if (change->about_bytes > 0) {
		member.about_bytes = (uint16_t)change->about_bytes;
		memcpy(member.about, change->about, change->about_bytes);
	}
	if (change->change == RAFT_CHANGE_REPLACE)
		member.replaces = change->replaces;
	if (change->change == RAFT_CHANGE_REMOVE)
		member.voter = member.promote = false;
	else if (change->change != RAFT_CHANGE_ABOUT &&
		 change->change != RAFT_CHANGE_ADD_LEARNER)
		member.promote = true;
	return member;
}

/* Learners become voters in any order. So a witness counts from now on, and a
 * data node only once it votes. A replacement changes neither count for the
 * worse. */
const char *roles_refusal(const struct raft_membership *membership,
			  const struct raft_configure *change)
{
	const struct raft_member subject = changed(membership, change);
	uint32_t data_count = 0, witness_count = 0;

	for (uint32_t i = 0; i <= membership->count; i++) {
		const struct raft_member *member =
			i < membership->count ? &membership->members[i]
					      : &subject;
		const struct raft_member *replaced =
			member->replaces == subject.id
				? &subject
				: raft_membership_find(membership,
						       member->replaces);

		if (member != &subject && member->id == subject.id)
			continue;
		if (!is_witness(member))
			data_count += member->voter;
		else if (!member->promote || replaced == NULL)
			witness_count += member->voter || member->promote;
		else if (!is_witness(replaced))
			return "a witness cannot replace a data node, whose "
			       "copies would be lost: replace it by a data "
			       "node, and change the role afterwards";
		else
			witness_count += !replaced->voter;
	}
	if (role_set_is_sound(data_count, witness_count))
		return NULL;
	return "a majority could then have no data node: at most half of the "
	       "voters may be witnesses";
}

static bool is_well(const struct raft_view *view, uint32_t id,
		    int64_t now_raw_ns)
{
	for (uint32_t i = 0; i < view->peer_count; i++) {
		const struct raft_peer_view *peer = &view->peers[i];

		if (peer->id == id)
			return !peer->filling &&
			       !(peer->condition & RAFT_UNFIT_HOST) &&
			       peer->match_index >= view->commit_index &&
			       now_raw_ns - peer->last_heard_raw_ns < HEARD_NS;
	}
	return false;
}

uint32_t roles_needless_excuse(const struct raft_membership *membership,
			       const struct raft_view *view, uint32_t self,
			       int64_t now_raw_ns)
{
	uint32_t excused = RAFT_NOBODY, well_count = 0;

	for (uint32_t i = 0; i < membership->count; i++) {
		const struct raft_member *member = &membership->members[i];
		const struct config_node node = node_of(member);

		if (node.is_excused)
			excused = member->id;
		if (node.role == ROLE_WITNESS || !member->voter)
			continue;
		if (member->id == self ? view->filling
				       : !is_well(view, member->id, now_raw_ns))
			return RAFT_NOBODY;
		well_count++;
	}
	return well_count >= 2 ? excused : RAFT_NOBODY;
}
