/* The status is taken where storaged's control socket would take it. */
#include "tests/sim/files/fshealth.h"

#include <inttypes.h>

#include "common/check.h"
#include "storaged/copies/bad_chunks_collect.h"
#include "storaged/storaged.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/node_roles.h"
#include "tests/sim/daemon/port.h"

#define DUE_INTERVALS 4

/* Valid until the loop of that node runs again. NULL: it would not answer. */
static const DistributedFs__CopiesStatus *status_of(struct world *world,
						    uint32_t node)
{
	const struct daemon *daemon = &world->daemons->nodes[node];
	const DistributedFs__CopiesStatus *status = NULL;
	struct kv kv;

	if (!daemon->task || !task_runs(daemon->task))
		return NULL;
	struct task *before = task_enter(daemon->task);

	if (port_node_begin_read(world, node, &kv)) {
		status = bad_chunks_collect_status(daemon->storaged->collect,
						   &kv, false);
		port_node_end_read(world, node, &kv);
	}
	task_enter(before);
	return status;
}

static bool looks_healthy(const DistributedFs__CopiesStatus *status)
{
	return status->bad == 0 && status->complete && !status->scrub->overdue;
}

/* The node runs, and knows that it needs no copies. */
static bool is_witness(const struct world *world, uint32_t node)
{
	return members_is_witness(
		&world->daemons->nodes[node].storaged->members, node + 1);
}

static void demand_alarm(struct world *world, uint32_t node,
			 const struct fschunk *chunk)
{
	const DistributedFs__CopiesStatus *status = status_of(world, node);

	if (!status || is_witness(world, node))
		return;
	world_cover(world, COVER_ALARMS_DUE);
	if (looks_healthy(status))
		world_violate(world, node + 1, "false-health",
			      "chunk %016" PRIx64 " has been bad for %.1f s",
			      chunk->id,
			      (double)(world->now_ns - chunk->decayed_ns) /
				      1e9);
}

/* A node cannot know at once of damage to a copy that it had. */
static void check_copies(struct world *world, uint32_t asker,
			 const struct copy_count *count,
			 const struct fschunk *chunk)
{
	for (uint32_t i = 0; i < count->count; i++) {
		const uint32_t node = count->nodes[i].id - 1;

		if ((chunk->holders | chunk->decayed) >> node & 1 ||
		    port_node_damaged_ns(world, node) > 0)
			continue;
		world_cover(world, COVER_COUNTS_SHORT);
		if (copy_count_confirms(&count->nodes[i], chunk->id))
			world_violate(world, asker + 1, "false-copy",
				      "counts chunk %016" PRIx64 " on node %u",
				      chunk->id, node + 1);
	}
}

/* As `raftfs scrub damaged --copies`, with the answers that the node has. */
static void count_copies(struct world *world, struct fschunks *chunks,
			 uint32_t node)
{
	const struct daemon *daemon = &world->daemons->nodes[node];
	struct kv kv;

	if (!daemon->task || !task_runs(daemon->task))
		return;
	struct task *before = task_enter(daemon->task);

	if (port_node_begin_read(world, node, &kv)) {
		const struct storaged *s = daemon->storaged;

		bad_chunks_collect_set_goal(s->collect);
		const struct copy_count *count =
			bad_chunks_collect_copies(s->collect, &kv);

		for (struct fschunk *chunk = NULL;
		     (chunk = fschunks_next(chunks, chunk));)
			if (!(chunk->id & MACHINE_CHUNK_INLINE) &&
			    chunk->named_index <= state_applied(s->state))
				check_copies(world, node, count, chunk);
		port_node_end_read(world, node, &kv);
	}
	task_enter(before);
}

void fshealth_inspect(struct world *world, struct fschunks *chunks)
{
	const int64_t due_ns =
		DUE_INTERVALS * port_config(world)->storage.scrub_interval_ns;
	const uint32_t members = port_members(world);

	for (uint32_t node = 0; node < world->node_count; node++)
		count_copies(world, chunks, node);
	for (struct fschunk *chunk = NULL;
	     (chunk = fschunks_next(chunks, chunk));) {
		const uint32_t bad = members & chunk->decayed & ~chunk->holders;

		if (world->now_ns - chunk->decayed_ns < due_ns)
			continue;
		for (uint32_t node = 0; node < world->node_count; node++)
			if (bad >> node & 1)
				demand_alarm(world, node, chunk);
	}
}

static void check_counts(struct world *world, uint32_t node,
			 uint64_t lost_count)
{
	const DistributedFs__CopiesStatus *status = status_of(world, node);

	CHECK(status);
	/* A witness hears only of the lost chunks that it has looked for. */
	const uint64_t least = is_witness(world, node) ? 0 : lost_count;

	if (status->chunks_lost < least || status->chunks_lost > lost_count ||
	    status->bad < least || status->bad > lost_count ||
	    status->chunks_short != 0 || !status->complete ||
	    status->scrub->overdue)
		world_violate(
			world, node + 1, "false-count",
			"%" PRIu64 " chunks are lost; it reports %" PRIu64
			" lost, %" PRIu64 " short and %" PRIu64 " bad%s%s",
			lost_count, status->chunks_lost, status->chunks_short,
			status->bad, status->complete ? "" : ", incomplete",
			status->scrub->overdue ? ", overdue" : "");
}

void fshealth_finish(struct world *world, struct fschunks *chunks)
{
	const uint32_t members = port_members(world);
	uint64_t lost_count = 0, newest_index = 0;

	for (struct fschunk *chunk = NULL;
	     (chunk = fschunks_next(chunks, chunk));) {
		lost_count += !(chunk->holders & members);
		newest_index = chunk->named_index;
	}
	for (uint32_t node = 0; node < world->node_count; node++) {
		if (!(members >> node & 1))
			continue;
		check_counts(world, node, lost_count);
		if (port_node_checkpoint(world, node) < newest_index)
			world_violate(world, node + 1, "checkpoint-stuck",
				      "has no checkpoint of entry %" PRIu64,
				      newest_index);
	}
}
