/* A founder has no description in the simulated log until its role changes.
 * The configuration of the world describes it until then. */
#include "tests/sim/daemon/node_roles.h"

#include <string.h>

#include "common/check.h"
#include "raftd/roles.h"
#include "raftd/roster.h"
#include "storaged/data/read_back.h"
#include "tests/sim/changes.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/replace.h"

void node_roles_draw(struct world *world)
{
	struct config_node *nodes = world->daemons->config.nodes;
	const uint32_t count = world->node_count;
	const int64_t first = world_between(world, 0, count - 1);
	const int64_t witness_count =
		count < 2 ? 0 : world_between(world, 1, count / 2);

	for (uint32_t i = 0; i < CONFIG_NODES_MAX; i++) {
		const int64_t place = (first + i) % count;

		if (i < count ? place < witness_count
			      : world_chance(world, 0.5))
			nodes[i].role = ROLE_WITNESS;
		else if (place == witness_count || world_chance(world, 0.2))
			nodes[i].role = ROLE_KEEP_ALL;
		nodes[i].raft_port = (uint16_t)(100 + i);
		nodes[i].time_port = (uint16_t)(200 + i);
		world->daemons->nodes[i].had_roles = 1u << nodes[i].role;
		world_trace(world, i + 1, "has the role %s",
			    role_name(nodes[i].role));
	}
}

struct config_node node_roles_describe(const struct world *world,
				       const struct raft_member *member)
{
	struct config_node node = world->daemons->config.nodes[member->id - 1];

	if (member->about_bytes > 0)
		CHECK(roster_parse(member, &node) == RFS_ERR_OK);
	return node;
}

void node_roles_configure(const struct node *node, struct config *config)
{
	const struct raft_membership held = changes_held(node->world, node);

	for (uint32_t i = 0; i < held.count; i++)
		config->nodes[held.members[i].id - 1].role =
			node_roles_describe(node->world, &held.members[i]).role;
}

static struct node_roles roles_in(const struct world *world,
				  const struct raft_membership *membership)
{
	struct node_roles roles = {0};

	for (uint32_t i = 0; i < membership->count; i++) {
		const struct config_node node =
			node_roles_describe(world, &membership->members[i]);
		const uint32_t bit = 1u << (node.id - 1);

		roles.data |= node.role != ROLE_WITNESS ? bit : 0;
		roles.keep_all |= node.role == ROLE_KEEP_ALL ? bit : 0;
		roles.witnesses |= node.role == ROLE_WITNESS ? bit : 0;
		roles.excused |= node.is_excused ? bit : 0;
	}
	return roles;
}

struct node_roles node_roles_at(const struct world *world, uint64_t index)
{
	const struct raft_membership membership =
		changes_by(world, NULL, facts_committed(world, index));

	return roles_in(world, &membership);
}

struct node_roles node_roles_now(const struct world *world)
{
	return node_roles_at(world, world->facts->committed_last);
}

void node_roles_check(const struct node *node,
		      const struct raft_membership *membership)
{
	const struct node_roles roles = roles_in(node->world, membership);
	struct raft_membership next = *membership;

	next.joint = false;
	if (changes_is_quorum(&next, roles.witnesses))
		world_violate(node->world, node->id, "data-majority",
			      "the witnesses %x are a majority",
			      roles.witnesses);
	for (uint32_t i = 0; i < next.count; i++) {
		const struct raft_member *member = &next.members[i];

		if (member->promote && member->replaces != 0 &&
		    roles.witnesses >> (member->id - 1) & 1 &&
		    roles.data >> (member->replaces - 1) & 1)
			world_violate(node->world, node->id, "data-majority",
				      "witness %u is to replace data node %u",
				      member->id, member->replaces);
	}
}

/* --- raftd --- */

static struct raft_membership described_members(const struct node *node)
{
	struct raft_membership all = *raft_membership(node->host.raft);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct config_node about =
			node_roles_describe(node->world, &all.members[i]);
		struct raft_member member;

		roster_about(&about, &member);
		all.members[i].about_bytes = member.about_bytes;
		memcpy(all.members[i].about, member.about, member.about_bytes);
	}
	return all;
}

bool node_roles_prepare(struct node *node, struct raft_configure *change,
			struct raft_member *member)
{
	struct world *world = node->world;
	const struct raft_membership all = described_members(node);
	const struct raft_member *before =
		raft_membership_find(&all, change->node);
	struct config_node *first =
		&world->daemons->config.nodes[change->node - 1];
	struct config_node about =
		before ? node_roles_describe(world, before) : *first;

	if (node->host.view.role != RAFT_LEADER)
		return false;
	if (change->change == RAFT_CHANGE_ABOUT) {
		if (change->replaces < ROLE_COUNT)
			about.role = (enum role)change->replaces;
		else if (about.role != ROLE_WITNESS)
			return false;
		about.is_excused = change->replaces == NODE_ROLES_EXCUSE;
		change->replaces = 0;
	}
	if (change->change != RAFT_CHANGE_REMOVE) {
		roster_about(&about, member);
		change->about = member->about;
		change->about_bytes = member->about_bytes;
	}
	const char *refusal = roles_refusal(&all, change);

	if (!refusal) {
		world->daemons->nodes[change->node - 1].had_roles |=
			1u << about.role;
		return true;
	}
	world_cover(world, COVER_ROLES_REFUSED);
	world_trace(world, node->id, "refuses the operator: %s", refusal);
	if (change->change == RAFT_CHANGE_REMOVE)
		world->daemons->was_removal_refused = true;
	else if (!before)
		first->role = ROLE_DATA;
	return false;
}

static void end_excuse(struct node *node)
{
	const struct raft_membership all = described_members(node);
	const uint32_t id = roles_needless_excuse(
		&all, &node->host.view, node->id, node_raw(node->world, node));

	if (id == RAFT_NOBODY)
		return;
	world_cover(node->world, COVER_EXCUSES_ENDED);
	world_trace(node->world, node->id, "ends the excuse of %u", id);
	node_post(node->world, node->index, PROC_RAFTD, 0,
		  (struct event){.kind = EVENT_RAFT_CONFIGURE,
				 .a = RAFT_CHANGE_ABOUT,
				 .b = id,
				 .c = NODE_ROLES_END_EXCUSE});
}

uint32_t node_roles_look(struct node *node)
{
	const struct node_roles roles =
		roles_in(node->world, raft_membership(node->host.raft));
	const bool leads = node->host.view.role == RAFT_LEADER;

	if (leads && roles.excused)
		end_excuse(node);
	if (!(roles.witnesses >> node->index & 1))
		return 0;
	if (leads)
		world_cover(node->world, COVER_WITNESS_LEADS);
	return RAFT_UNFIT_WITNESS;
}

/* --- the storaged of a witness --- */

REPLACE(read_back_ask, ask_and_tell);
REPLACE(read_back_take, take_and_tell);
ORIGINAL(read_back_ask, ask_only);
ORIGINAL(read_back_take, take_only);

static void tell(const struct read_back *read_back)
{
	struct task *task = task_enter(NULL);
	const struct daemons *daemons = task->world->daemons;

	if (daemons->reads_back)
		daemons->reads_back(daemons->reads_back_ctx, task->node,
				    read_back);
	task_enter(task);
}

void ask_and_tell(struct read_back *read_back)
{
	struct task *task = task_enter(NULL);

	daemon_of(task->node)->question = read_back;
	task_enter(task);
	ask_only(read_back);
	if (read_back->is_open)
		tell(read_back);
}

uint32_t take_and_tell(struct read_back *read_back)
{
	const uint32_t count = take_only(read_back);
	struct read_back taken = *read_back;

	taken.count = count;
	tell(&taken);
	return count;
}

bool node_roles_awaits_answers(const struct node *node)
{
	const struct daemon *daemon = daemon_of(node);
	const struct read_back *question = daemon->question;

	return daemon->storaged && question && question->count > 0 &&
	       question->members_index == question->members->index;
}
