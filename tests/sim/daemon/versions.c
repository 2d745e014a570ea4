/* Begins some logs with an old format, and judges the formats in the log. */
#include "tests/sim/daemon/versions.h"

#include "storaged/log/raftd_link.h"
#include "storaged/disk/state.h"
#include "storaged/storaged.h"
#include "storaged/disk/format.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/port.h"
#include "tests/sim/daemon/replace.h"

#define ODD_NODE 1u /* its id */

static bool began_old(const struct world *world)
{
	return (world->options.scenario == SCENARIO_FILES ||
		world->options.scenario == SCENARIO_DELEGATIONS) &&
	       world->options.seed % 7 >= 5;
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

	if (began_old(node->world) && !node->world->daemons->has_command)
		found_with_old_format(daemon_of(node)->storaged);
	else
		look_only(version);
}

void versions_applied(struct node *node, const struct machine_entry *entry)
{
	struct world *world = node->world;

	if (entry->command.bytes == 0)
		return;
	const unsigned int format = command_format(entry->command);

	if (world->daemons->has_command)
		return;
	world->daemons->has_command = true;
	if (began_old(world))
		world_cover(world, COVER_FOUNDED_OLD);
	else if (format < COMMAND_VERSION_OLDEST)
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
		    state_format(s->state) != COMMAND_VERSION)
			world_violate(world, i + 1, "version-stuck",
				      "the version is still %u",
				      state_format(s->state));
	}
}
