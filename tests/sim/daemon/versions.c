/* Plays the node of an earlier release, and judges the formats in the log. */
#include "tests/sim/daemon/versions.h"

#include "storaged/log/raftd_link.h"
#include "storaged/peer/cluster.h"
#include "storaged/storaged.h"
#include "storaged/disk/format.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/port.h"
#include "tests/sim/daemon/replace.h"

#define ODD_NODE 1u /* its id */

bool versions_began_old(const struct world *world)
{
	return (world->options.scenario == SCENARIO_FILES ||
		world->options.scenario == SCENARIO_DELEGATIONS) &&
	       world->options.seed % 7 >= 5;
}

/* Faults last for half of the duration. */
bool versions_has_old_node(const struct world *world)
{
	return versions_began_old(world) &&
	       world->now_ns < world->options.duration_ns / 3;
}

bool versions_have_reached(const struct world *world, uint32_t version)
{
	for (uint32_t i = 0; i < world->node_count; i++) {
		const struct storaged *s = world->daemons->nodes[i].storaged;

		if (s != NULL && s->cluster != NULL &&
		    cluster_version(s->cluster) < version)
			return false;
	}
	return true;
}

static bool is_old(const struct world *world, uint32_t node)
{
	return node == ODD_NODE && versions_has_old_node(world);
}

void versions_init(struct world *world)
{
	const enum sim_scenario scenario = world->options.scenario;

	if ((scenario == SCENARIO_FILES || scenario == SCENARIO_LOCKS ||
	     scenario == SCENARIO_DELEGATIONS || scenario == SCENARIO_LEASES ||
	     scenario == SCENARIO_CACHE) &&
	    world->options.seed % 7 % 2 == 1)
		daemon_of(&world->nodes[ODD_NODE - 1])->port_blocked_until_ns =
			world->options.duration_ns / 6;
}

REPLACE(cluster_peer_format, announced_format);
ORIGINAL(cluster_peer_format, true_format);

uint32_t announced_format(const struct cluster *cluster, uint32_t node)
{
	const uint32_t format = true_format(cluster, node);

	return format != 0 && is_old(task_current()->world, node)
		       ? FORMAT_OLDEST
		       : format;
}

static void on_proposed(void *ctx, enum rfs_err err, uint64_t index,
			uint64_t term)
{
	(void)ctx;
	(void)err;
	(void)index;
	(void)term;
}

static void found_with_old_format(const struct storaged *s)
{
	const struct command noop = {.op = COMMAND_NOOP};
	const struct world *world = task_current()->world;
	uint8_t image[64];
	size_t bytes;

	if (runtime_leader(&s->rt, NULL) == runtime_self(&s->rt) &&
	    world->now_ns >= world->daemons->found_again_ns &&
	    command_encode(&noop, image, sizeof(image), &bytes) == RFS_ERR_OK &&
	    raftd_link_propose(s->raftd_link, (struct bytes){image, bytes},
			       on_proposed, NULL) == RFS_ERR_OK)
		world->daemons->found_again_ns = world->now_ns + NS_PER_SEC;
}

REPLACE(version_look, look_unless_old);
ORIGINAL(version_look, look_only);

void look_unless_old(struct version *version)
{
	const struct node *node = task_current()->node;

	if (versions_began_old(node->world) &&
	    !node->world->daemons->has_command)
		found_with_old_format(daemon_of(node)->storaged);
	else if (!is_old(node->world, node->id))
		look_only(version);
}

void versions_applied(struct node *node, const struct machine_entry *entry)
{
	struct world *world = node->world;

	if (entry->command.bytes == 0)
		return;
	const unsigned int format = command_format(entry->command);

	if (format > FORMAT_OLDEST && is_old(world, ODD_NODE))
		world_violate(world, node->id, "version-early",
			      "a member cannot apply format %u", format);
	if (world->daemons->has_command)
		return;
	world->daemons->has_command = true;
	if (versions_began_old(world))
		world_cover(world, COVER_FOUNDED_OLD);
	else if (format < FORMAT_FOUNDING)
		world_violate(world, node->id, "version-new",
			      "the first command has format %u", format);
	else if (daemon_of(&world->nodes[ODD_NODE - 1])->port_blocked_until_ns >
		 world->now_ns)
		world_cover(world, COVER_FOUNDED_APART);
}

void versions_finish(struct world *world)
{
	for (uint32_t i = 0; i < world->node_count; i++) {
		const struct storaged *s = world->daemons->nodes[i].storaged;

		if (port_members(world) >> i & 1 &&
		    port_node_is_caught_up(world, i) &&
		    cluster_version(s->cluster) != COMMAND_VERSION)
			world_violate(world, i + 1, "version-stuck",
				      "the version is still %u",
				      cluster_version(s->cluster));
	}
}
