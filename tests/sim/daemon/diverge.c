/* Adds a stray record to one node's state: now and then during the faults, and
 * once after them. */
#include "tests/sim/daemon/diverge.h"

#include "common/check.h"
#include "common/crc32c.h"
#include "storaged/copies/agreement.h"
#include "storaged/core/query.h"
#include "storaged/log/rebuild.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/probe.h"
#include "tests/sim/daemon/replace.h"
#include "tests/sim/node.h"

#define FOUND_NS    (15 * NS_PER_SEC)
#define OPERATOR_NS (8 * NS_PER_SEC)

static const uint8_t stray_image[] = {KV_HOST_PREFIX - 1};
static const struct bytes stray = {stray_image, sizeof(stray_image)};

/* Each seed has a process of its own. */
static struct {
	struct node *node; /* NULL in other scenarios */
	int64_t due_ns;	   /* of the next wrong entry */
	bool has_spread;   /* a snapshot took the record to another node */
	bool is_calm;
	void *probe;
	int64_t equal_ns;    /* when the states were last seen equal */
	uint64_t last_index; /* applied during the faults */
	uint32_t applying;   /* nodes that have applied a later entry */
	struct rebuild *rebuilds[SIM_NODES_MAX];
	bool was_chosen; /* by the operator */
} diverge;

REPLACE(machine_apply, apply_wrongly);
ORIGINAL(machine_apply, apply_rightly);

enum rfs_err apply_wrongly(struct machine *machine, struct kv *kv,
			   const struct machine_entry *entry,
			   struct machine_result *result,
			   struct machine_effects *effects)
{
	const enum rfs_err err =
		apply_rightly(machine, kv, entry, result, effects);
	const struct task *task = task_current();

	if (diverge.is_calm && task && task->node &&
	    entry->index > diverge.last_index)
		diverge.applying |= 1u << task->node->index;
	if (!diverge.is_calm && entry->index > diverge.last_index)
		diverge.last_index = entry->index;
	if (err != RFS_ERR_OK || effects->replayed || !diverge.node || !task ||
	    task->node != diverge.node || task->world->now_ns < diverge.due_ns)
		return err;
	struct world *world = task->world;

	world_trace(world, diverge.node->id, "applies an entry wrongly");
	world_cover(world, COVER_WRONG_APPLIES);
	kv_put(kv, stray, stray);
	diverge.due_ns = diverge.is_calm
				 ? INT64_MAX
				 : world->now_ns + world_between(world, 5, 30) *
							   NS_PER_SEC;
	return kv->failed;
}

REPLACE(rebuild_begin, check_rebuild);
ORIGINAL(rebuild_begin, begin_rebuild);

/* Whether the state of a node that is up has the record. */
static bool is_wrong(struct world *world, uint32_t node)
{
	struct bytes value;
	struct kv kv;

	if (!port_node_begin_read(world, node, &kv))
		return false;
	const bool found = kv_get(&kv, stray, &value) == RFS_ERR_OK;

	port_node_end_read(world, node, &kv);
	diverge.has_spread |= found && &world->nodes[node] != diverge.node;
	return found;
}

static uint32_t count_wrong(struct world *world)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < world->node_count; i++)
		count += is_wrong(world, i);
	return count;
}

/* Wrong states that have spread may be the majority. */
void check_rebuild(struct rebuild *rebuild, const char *reason)
{
	struct node *node = task_current()->node;
	struct world *world = node->world;

	(void)count_wrong(world);
	if (!is_wrong(world, node->index) && !diverge.has_spread)
		world_violate(world, node->id, "false-rebuild",
			      "gives up a good state: %s", reason);
	world_cover(world, COVER_REBUILDS);
	/* Its checkpoints are lost, as with a disk. */
	daemon_of(node)->volume.damaged_ns = world->now_ns;
	begin_rebuild(rebuild, reason);
}

REPLACE(agreement_new, note_rebuild);
ORIGINAL(agreement_new, new_agreement);

struct agreement *note_rebuild(const struct agreement_deps *deps)
{
	diverge.rebuilds[task_current()->node->index] = deps->rebuild;
	return new_agreement(deps);
}

/* Nodes that differ send no snapshot (E6c). So a node that needs one has no
 * vote, and the others may have no majority. */
static bool is_tied(const struct world *world)
{
	const uint32_t others = diverge.applying & ~(1u << diverge.node->index);

	return 2 * (uint32_t)__builtin_popcount(others) <= world->node_count;
}

REPLACE(agreement_tick, play_operator);
ORIGINAL(agreement_tick, tick_agreement);

/* The operator ends a tie that the status shows (E6a). */
void play_operator(struct agreement *agreement)
{
	DistributedFs__StorageStatus status =
		DISTRIBUTED_FS__STORAGE_STATUS__INIT;
	struct node *node = task_current()->node;
	struct world *world = node->world;

	tick_agreement(agreement);
	if (node != diverge.node || !diverge.is_calm || diverge.was_chosen ||
	    world->now_ns - diverge.equal_ns < OPERATOR_NS || !is_tied(world))
		return;
	agreement_report(agreement, &status);
	if (status.differing_index == 0)
		return;
	diverge.was_chosen = true;
	diverge.equal_ns = world->now_ns;
	check_rebuild(diverge.rebuilds[node->index], "the operator chose");
}

static bool are_equal(struct world *world)
{
	const uint32_t count = count_wrong(world);

	return count == 0 || count == world->node_count;
}

static void *start(struct world *world)
{
	diverge.node = world->daemons->unlucky;
	diverge.due_ns = world_between(world, 1, 20) * NS_PER_SEC;
	return NULL;
}

static void inspect(struct world *world, void *ctx)
{
	(void)ctx;
	if (are_equal(world) || !diverge.is_calm)
		diverge.equal_ns = world->now_ns;
	else if (world->now_ns - diverge.equal_ns > FOUND_NS)
		world_violate(world, 0, "diverged",
			      "states still differ after %.0f s",
			      (double)FOUND_NS / 1e9);
}

/* The probe makes sure that there is one more entry. */
static void calm(struct world *world, void *ctx)
{
	(void)ctx;
	diverge.is_calm = true;
	diverge.due_ns = 0;
	diverge.probe = probe_start(world);
}

static bool done(struct world *world, void *ctx)
{
	(void)ctx;
	return probe_is_done(world, diverge.probe) &&
	       diverge.due_ns == INT64_MAX && are_equal(world);
}

static void add_to_crc(void *ctx, const void *data, size_t bytes)
{
	uint32_t *crc = ctx;

	*crc = crc32c(*crc, data, bytes);
}

/* Reads all records, and so does not rely on the product's sum. */
static void finish(struct world *world, void *ctx)
{
	uint32_t crcs[SIM_NODES_MAX] = {0};
	struct kv kv;

	(void)ctx;
	for (uint32_t i = 0; i < world->node_count; i++) {
		CHECK(port_node_begin_read(world, i, &kv));
		CHECK(query_digest(&kv, add_to_crc, &crcs[i]) == RFS_ERR_OK);
		port_node_end_read(world, i, &kv);
		if (crcs[i] != crcs[0])
			world_violate(world, i + 1, "diverged",
				      "its records are not those of node 1");
	}
}

const struct workload diverge_workload = {
	.name = "diverge",
	.start = start,
	.calm = calm,
	.done = done,
	.finish = finish,
	.inspect = inspect,
};
