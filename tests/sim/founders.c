/* Founders that start again with an empty disk and their old id. */
#include "tests/sim/founders.h"

#include <inttypes.h>

#include "tests/sim/changes.h"
#include "tests/sim/record.h"
#include "tests/sim/rot.h"
#include "tests/sim/storage.h"

#define ALL_PROCS ((1u << PROC_COUNT) - 1)

void founders_start(struct world *world)
{
	bool together = world->options.scenario != SCENARIO_FOUNDERS &&
			world_chance(world, 0.7);

	for (uint32_t i = 0; i < world->node_count; i++) {
		int64_t after_ns = world_exponential(
			world, 4 * world->profile.election_max_ns);

		if (together || world_chance(world, 0.5))
			node_start(world, &world->nodes[i], ALL_PROCS);
		else
			world_post(world, after_ns,
				   (struct event){.kind = EVENT_PROC_RESTART,
						  .node = i,
						  .a = ALL_PROCS});
	}
}

/* No founder has a mark, nor is one being written. */
static bool is_before_founding(const struct world *world)
{
	for (uint32_t i = 0; i < world->options.node_count; i++)
		if (world->nodes[i].founding.phase != RAFT_FRESH)
			return false;
	return true;
}

/* Empty disks on all machines that raftfs.conf names begin a new cluster, also
 * when others have taken their place in the old one. */
static bool is_last_disk(const struct world *world, const struct node *node)
{
	for (uint32_t i = 0; i < world->options.node_count; i++)
		if (i != node->index && !world->nodes[i].disk_lost)
			return false;
	return true;
}

bool founders_can_spare_disk(const struct world *world,
			     const struct node *node)
{
	if (world->daemons)
		return false; /* no operator replaces a node there */
	if (node->index >= world->options.node_count || node->lost ||
	    node->disk_lost || rot_is_damaged(&node->disk))
		return false;
	if (is_before_founding(world))
		return true;
	return !is_last_disk(world, node) &&
	       changes_can_spare(world,
				 changes_ailing(world) | 1u << node->index);
}

void founders_lose_disk(struct world *world, struct node *node,
			int64_t after_ns)
{
	bool first = is_before_founding(world);

	world_cover(world, first ? COVER_DISKS_LOST_EARLY : COVER_DISKS_LOST);
	node_reboot(world, node, after_ns);
	world_trace(world, node->id, "its disk is lost");
	record(world, node->id, "wiped");
	node->disk_lost = true;
	node->gone = node->disk;
	disks_init(&node->disk);
	node->founding = (struct raft_founding){.phase = RAFT_FRESH};
	node->time.memo = (struct raft_memo){0};
	storage_wipe(node);
	node->host.commit_index = 0; /* storaged may start before raftd */
	factlog_reset(&node->host.log, NULL);
}

void founders_check(struct world *world, struct node *node)
{
	const struct raft_view *view = &node->host.view;

	if (view->shut_out && !node->disk_lost)
		world_violate(world, node->id, "founding",
			      "shut out, and has never lost its disk");
	if (view->shut_out && !node->told_out)
		world_cover(world, COVER_SHUT_OUT);
	node->told_out = view->shut_out;
	if (!node->disk_lost || view->founding.phase != RAFT_FOUNDED)
		return;
	if (node->gone.log.count > 0 || node->gone.snapshot.index > 0)
		world_violate(world, node->id, "founding",
			      "may vote, and its lost disk held entries to "
			      "%" PRIu64,
			      factlog_last(&node->gone.log));
	node->disk_lost = false;
	world_cover(world, COVER_FOUNDED_ANEW);
	world_trace(world, node->id, "founded with an empty disk");
	record(world, node->id, "founded");
}
