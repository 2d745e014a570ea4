/* The invariants of data that travels in the log.
 *
 *  start-synced     D3: storaged starts at its checkpoint, unless it was
 * stopped in order or the checkpoint is damaged log-kept         D4: no
 * checkpoint passes an entry whose data is unwritten record-majority  D4: a
 * node gives such data up only if a majority has synced it. A node that is down
 * or damaged by now counts, and so does an excused witness (N6)
 */
#include <inttypes.h>
#include <unistd.h>

#include "storaged/core/objects/catalog.h"
#include "storaged/storaged.h"
#include "storaged/disk/deltas.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/port.h"
#include "tests/sim/daemon/replace.h"

#define ANSWER_NS (30 * NS_PER_SEC) /* the asking node may be paused */

REPLACE(state_keep_journal, check_start);
REPLACE(deltas_sync_run, check_checkpoint);
REPLACE(packs_give_up, check_giving_up);
ORIGINAL(state_keep_journal, keep_journal);
ORIGINAL(deltas_sync_run, run_checkpoint);
ORIGINAL(packs_give_up, give_up);

enum rfs_err check_start(struct state *state, uint64_t bytes)
{
	const struct task *task = task_current();
	const struct deltas *deltas = state_deltas(state);

	if (state_applied(state) > deltas_checkpoint(deltas)->index &&
	    !daemon_of(task->node)->volume.was_closed &&
	    !state_has_bad_checkpoint(state))
		world_violate(task->world, task->node->id, "start-synced",
			      "it trusts an unsynced state at %" PRIu64,
			      state_applied(state));
	daemon_of(task->node)->volume.was_closed = false;
	return keep_journal(state, bytes);
}

void check_checkpoint(struct deltas_sync *sync)
{
	const struct task *task = task_current();
	const uint64_t id =
		packs_least_unwritten(daemon_of(task->node)->storaged->packs);

	if ((id & ~MACHINE_CHUNK_INLINE) >> 8 <= sync->note.mark.index)
		world_violate(task->world, task->node->id, "log-kept",
			      "a checkpoint passes chunk %016" PRIx64, id);
	run_checkpoint(sync);
}

static bool needs_nodes(struct world *world, uint32_t node, uint64_t id)
{
	struct query_chunk known;
	struct kv kv;

	if (!port_node_begin_read(world, node, &kv))
		return false;
	const bool needs = query_chunk(&kv, id, &known) == RFS_ERR_OK &&
			   known.state == QUERY_CHUNK_USED &&
			   !catalog_may_evict(&kv, id);

	port_node_end_read(world, node, &kv);
	return needs;
}

/* A compaction may have moved the record since the answer. */
static bool may_count(struct world *world, uint32_t node, uint64_t id)
{
	const struct volume *volume = &world->daemons->nodes[node].volume;
	struct packs_record record;

	if (volume->had_errors || volume->damaged_ns > 0 ||
	    !needs_nodes(world, node, id))
		return true;
	if (!port_node_find_record(world, node, id, &record))
		return false;
	const bool is_durable = volume_is_durable(volume, record.fd,
						  record.offset + record.bytes);

	close(record.fd);
	return is_durable || (volume->compacted_ns > 0 &&
			      volume->compacted_ns + ANSWER_NS > world->now_ns);
}

bool check_giving_up(struct packs *packs, uint64_t id)
{
	const struct node *self = task_current()->node;
	const struct members *members = &daemon_of(self)->storaged->members;
	uint32_t set = 0;

	if (!give_up(packs, id))
		return false;
	world_cover(self->world, COVER_RECORDS_GIVEN_UP);
	for (uint32_t i = 0; i < members->count; i++) {
		const uint32_t node = members->list[i].node.id - 1;

		if (members->list[i].node.is_excused ||
		    (node != self->index && may_count(self->world, node, id)))
			set |= 1u << i;
	}
	if (!members_hold(members, set))
		world_violate(self->world, self->id, "record-majority",
			      "chunk %016" PRIx64 " is given up too early", id);
	return true;
}
