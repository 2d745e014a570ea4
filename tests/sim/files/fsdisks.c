/* Only the unlucky node loses data during the random faults. */
#include "tests/sim/files/fsdisks.h"

#include <stdlib.h>

#include "common/check.h"
#include "storaged/data/backfill.h"
#include "storaged/storaged.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/node_roles.h"
#include "tests/sim/faults.h"
#include "tests/sim/files/fsdrill.h"

#define GAP_NS	(6 * NS_PER_SEC)
#define HANG_NS (60 * NS_PER_SEC) /* twice the patience of storaged */

struct fsdisks {
	struct fsdrill drill;
	struct node *node; /* of the last fault; NULL: not chosen yet */
};

static bool has_disk(const struct node *node)
{
	return daemon_of(node)->volume.chunk_dir[0] != '\0';
}

static enum second_disk_fault fault_of(const struct node *node)
{
	return daemon_of(node)->second_disk.fault;
}

static void begin_fault(struct node *node, bool may_lose)
{
	second_disk_begin_fault(node, (enum second_disk_fault)world_between(
					      node->world, SECOND_DISK_HANGS,
					      may_lose ? SECOND_DISK_STAYS_AHEAD
						       : SECOND_DISK_FOREIGN));
}

/* --- random faults --- */

static void end_random_fault(void *ctx)
{
	struct node *node = ctx;

	if (node->world->faults_on)
		second_disk_end_fault(node);
}

static void strike(void *ctx)
{
	struct world *world = ctx;
	struct node *node =
		&world->nodes[world_between(world, 0, world->node_count - 1)];

	if (!world->faults_on)
		return;
	task_post_outside(world, world_exponential(world, GAP_NS), strike,
			  world);
	if (!has_disk(node) || fault_of(node) != SECOND_DISK_WELL ||
	    !port_node_is_up(world, node->index) || second_disk_is_out(node) ||
	    faults_are_resting(world))
		return;
	begin_fault(node, node == world->daemons->unlucky);
	task_post_outside(world,
			  fault_of(node) == SECOND_DISK_HANGS
				  ? world_between(world, 1, HANG_NS)
				  : world_exponential(world, GAP_NS),
			  end_random_fault, node);
}

struct fsdisks *fsdisks_new(struct world *world, struct fsorder *order)
{
	struct fsdisks *disks = calloc(1, sizeof(*disks));

	CHECK(disks);
	fsdrill_init(&disks->drill, order, "disks");
	/* These faults leave little time for uploads. */
	if (world_chance(world, 0.5))
		task_post_outside(world, GAP_NS, strike, world);
	return disks;
}

/* A node whose label could not be synced asks for a restart. */
void fsdisks_calm(struct fsdisks *disks)
{
	struct world *world = disks->drill.world;

	for (uint32_t i = 0; i < world->node_count; i++) {
		struct node *node = &world->nodes[i];

		if (fault_of(node) != SECOND_DISK_WELL)
			second_disk_end_fault(node);
		if (second_disk_is_out(node) &&
		    daemon_of(node)->volume.had_errors)
			daemons_restart(node, 0);
	}
}

/* --- the last fault --- */

static void begin_last_fault(void *ctx)
{
	struct fsdisks *disks = ctx;
	struct fschunks *chunks = fsorder_chunks(disks->drill.order);
	const uint32_t others = node_roles_now(disks->drill.world).data &
				~(1u << disks->node->index);
	bool may_lose = others != 0;

	for (struct fschunk *chunk = NULL;
	     (chunk = fschunks_next(chunks, chunk));)
		may_lose &= (chunk->holders & others) != 0;
	disks->drill.nodes = 1u << disks->node->index;
	begin_fault(disks->node, may_lose);
}

static bool has_noticed(void *ctx)
{
	const struct node *node = ((struct fsdisks *)ctx)->node;

	return fault_of(node) > SECOND_DISK_DIES || second_disk_is_out(node);
}

static bool has_written(void *ctx)
{
	return fsdrill_has_written(&((struct fsdisks *)ctx)->drill);
}

static void read_again(void *ctx)
{
	fsdrill_read(&((struct fsdisks *)ctx)->drill);
}

static bool are_everywhere(const struct fsdisks *disks)
{
	struct fschunks *chunks = fsorder_chunks(disks->drill.order);

	fsorder_present(disks->drill.order);
	fschunks_inspect(chunks);
	return fschunks_are_everywhere(chunks, false);
}

/* The pause lets the node look for its chunks, and free some. */
static bool has_read(void *ctx)
{
	struct fsdisks *disks = ctx;
	const struct node *node = disks->node;

	if (second_disk_is_out(node) &&
	    backfill_is_whole(daemon_of(node)->storaged->backfill))
		world_violate(node->world, node->id, "disk-noticed",
			      "is whole without its disk");
	return disks->drill.has_succeeded &&
	       node->world->now_ns > disks->drill.begun_ns + GAP_NS;
}

static void end_last_fault(void *ctx)
{
	second_disk_end_fault(((struct fsdisks *)ctx)->node);
}

static bool has_refilled(void *ctx)
{
	const struct fsdisks *disks = ctx;
	const struct storaged *s = daemon_of(disks->node)->storaged;

	return s && backfill_is_whole(s->backfill) && are_everywhere(disks);
}

bool fsdisks_advance(struct fsdisks *disks)
{
	static const struct fsdrill_step steps[] = {
		{"disk-noticed", begin_last_fault, has_noticed},
		{"disk-bypassed", NULL, has_written},
		{"disk-read", read_again, has_read},
		{"disk-refills", end_last_fault, has_refilled},
		{NULL, NULL, NULL},
	};
	struct world *world = disks->drill.world;

	if (__builtin_popcount(port_members(world)) < 3)
		return true;
	for (uint32_t i = 0; !disks->node && i < world->node_count; i++)
		if (node_roles_now(world).data >> i & 1 &&
		    has_disk(&world->nodes[i]))
			disks->node = &world->nodes[i];
	return !disks->node || fsdrill_advance(&disks->drill, steps, disks);
}
