/* Looks at the disks of the data nodes when a witness decides to drop a chunk.
 * fschunks.c reports any other deletion. */
#include "tests/sim/files/fsroles.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/check.h"
#include "storaged/data/read_back.h"
#include "storaged/disk/packs.h"
#include "storaged/disk/packsync.h"
#include "tests/sim/changes.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/node_roles.h"
#include "tests/sim/daemon/port.h"
#include "tests/sim/faults.h"

#define CHANGE_GAP_NS	(3 * NS_PER_SEC)
#define OUTAGE_GAP_NS	(25 * NS_PER_SEC)
#define NOTE_ROLE_SHIFT 62 /* see storaged/disk/packnote.h */

struct fsroles {
	struct world *world;
	struct fsorder *order;
	const struct fsmembers *members;
	struct node_roles seen;		 /* at the operator's last turn */
	struct node *first;		 /* to fail in this outage */
	int64_t asked_ns[SIM_NODES_MAX]; /* the last question of each witness */
};

/* --- drops --- */

/* The packs of a node that is down cannot be read. */
static bool has_synced_copy(struct fsroles *roles, const struct fschunk *chunk,
			    uint32_t node, int64_t asked_ns)
{
	struct world *world = roles->world;
	const struct volume *volume = &world->daemons->nodes[node].volume;
	const bool is_packed = chunk->id & MACHINE_CHUNK_INLINE;
	struct packs_record record;

	if (volume->damaged_ns >= asked_ns ||
	    (chunk->decayed >> node & 1 && chunk->decayed_ns >= asked_ns) ||
	    (is_packed && !port_node_is_up(world, node)))
		return true;
	if (fschunks_sound_blocks(fsorder_chunks(roles->order), chunk,
				  1u << node) != fschunks_all_blocks(chunk))
		return false;
	/* A compaction keeps the old record until the new one is synced. */
	if (!is_packed || volume->compacted_ns >= asked_ns)
		return true;
	CHECK(port_node_find_record(world, node, chunk->id, &record));
	const bool is_durable = volume_is_durable(volume, record.fd,
						  record.offset + record.bytes);

	close(record.fd);
	return is_durable;
}

static void check_drop(struct fsroles *roles, const struct node *witness,
		       const struct members *members,
		       const struct fschunk *chunk)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < members->count; i++) {
		const struct member *member = &members->list[i];

		if (member->node.role == ROLE_WITNESS ||
		    !(member->voter || member->voter_before))
			continue;
		count++;
		if (member->node.id == witness->id ||
		    !has_synced_copy(roles, chunk, member->node.id - 1,
				     roles->asked_ns[witness->index]))
			world_violate(roles->world, witness->id, "witness-drop",
				      "drops chunk %016" PRIx64
				      ", which is not safe on node %u",
				      chunk->id, member->node.id);
	}
	if (count < 2)
		world_violate(roles->world, witness->id, "witness-drop",
			      "drops the second copy of chunk %016" PRIx64,
			      chunk->id);
	world_cover(roles->world, COVER_WITNESS_DROPS);
}

/* A missing or damaged note proves no chunk, so it is safe too. */
static void check_note(const struct node *witness)
{
	struct packsync_mark mark;
	char path[CONFIG_PATH_MAX];

	snprintf(path, sizeof(path), "%s/storaged/packs",
		 daemon_of(witness)->volume.path);
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	CHECK(fd >= 0);
	if (packsync_load(fd, &mark) && mark.has_rest && !mark.is_damaged &&
	    mark.note.store_mode_index >> NOTE_ROLE_SHIFT != ROLE_WITNESS)
		world_violate(witness->world, witness->id, "witness-note",
			      "drops a chunk, and has the note of a data node");
	close(fd);
}

static void on_read_back(void *ctx, const struct node *witness,
			 const struct read_back *read_back)
{
	struct fsroles *roles = ctx;
	struct fschunks *chunks = fsorder_chunks(roles->order);
	const uint32_t bit = 1u << witness->index;

	if (read_back->is_open)
		roles->asked_ns[witness->index] = roles->world->now_ns;
	for (uint32_t i = 0; i < read_back->count; i++) {
		struct fschunk *chunk =
			fschunks_find(chunks, read_back->items[i].chunk);

		if (!chunk)
			continue;
		if (read_back->is_open) {
			chunk->asking |= bit;
			continue;
		}
		chunk->asking &= ~bit;
		if (!read_back->items[i].is_confirmed) {
			world_cover(roles->world, COVER_WITNESS_KEEPS);
			continue;
		}
		world_trace(roles->world, witness->id,
			    "drops chunk %016" PRIx64, chunk->id);
		check_note(witness);
		if (!chunk->freed_index &&
		    !(chunk->is_stored && chunk->had_sound_object))
			check_drop(roles, witness, read_back->members, chunk);
		chunk->dropping |= bit;
		chunk->dropped |= bit;
	}
}

void fsroles_finish(struct world *world, struct fschunks *chunks)
{
	const struct node_roles now = node_roles_now(world);

	if (__builtin_popcount(now.data) < 2)
		return;
	for (struct fschunk *chunk = NULL;
	     (chunk = fschunks_next(chunks, chunk));)
		if (!chunk->is_lost && chunk->listers & now.witnesses)
			world_violate(
				world, 0, "witness-left",
				"the witnesses %x still have chunk %016" PRIx64,
				chunk->listers & now.witnesses, chunk->id);
}

/* --- the operator and the faults --- */

/* NULL: the set is empty. */
static struct node *draw_node(struct world *world, uint32_t nodes)
{
	struct node *chosen = NULL;
	uint32_t seen = 0;

	for (uint32_t i = 0; i < world->node_count; i++)
		if (nodes >> i & 1 && world_between(world, 0, seen++) == 0)
			chosen = &world->nodes[i];
	return chosen;
}

/* A single copy survives no loss of a disk. Nor can it correct a wrong hash,
 * which the even seeds have (fsdecay.h). */
static bool may_excuse(const struct world *world)
{
	return !world->daemons->unlucky && world->options.seed % 2 == 1;
}

/* The drill of a lost bucket needs a keep-all node. In every second block of
 * 16 seeds, the operator may take that role from all nodes nevertheless. */
static bool needs_keeper(const struct world *world)
{
	return world->options.scenario == SCENARIO_OBJECTS &&
	       world->options.seed / 16 % 2 == 0;
}

/* The operator does not know N1, so raftd must refuse many of its wishes. */
static void operate(void *ctx)
{
	struct fsroles *roles = ctx;
	struct world *world = roles->world;
	const struct node_roles now = node_roles_now(world);

	if (now.witnesses & roles->seen.data ||
	    now.data & roles->seen.witnesses)
		world_cover(world, COVER_ROLES_CHANGED);
	roles->seen = now;
	if (!world->faults_on)
		return;
	task_post_outside(world,
			  world_exponential(world, now.witnesses ? CHANGE_GAP_NS
								 : NS_PER_SEC),
			  operate, roles);
	if (changes_is_asking(world) ||
	    (roles->members && fsmembers_is_busy(roles->members)))
		return;
	const struct node *node = draw_node(world, now.data | now.witnesses);
	uint32_t wish = ROLE_WITNESS;

	CHECK(node);
	if (needs_keeper(world) && now.keep_all == 1u << node->index)
		return;
	if (now.witnesses >> node->index & 1 && may_excuse(world) &&
	    world_chance(world, 0.6))
		wish = NODE_ROLES_EXCUSE;
	else if (now.witnesses && world_chance(world, 0.6))
		wish = world_chance(world, 0.5) ? ROLE_DATA : ROLE_KEEP_ALL;
	changes_ask(world, RAFT_CHANGE_ABOUT, node->id, wish);
}

static void fail_first(void *ctx);

static void fail_second(void *ctx)
{
	struct fsroles *roles = ctx;
	struct world *world = roles->world;

	if (!world->faults_on)
		return;
	struct node *node =
		draw_node(world, node_roles_now(world).data &
					 ~(1u << roles->first->index));

	if (node) {
		world_cover(world, COVER_FAILED_IN_TURN);
		node_reboot(world, node,
			    world_between(world, 1, 6) * NS_PER_SEC);
	}
	task_post_outside(world, world_exponential(world, OUTAGE_GAP_NS),
			  fail_first, roles);
}

/* The second node fails at about the time when the first one returns. */
static void fail_first(void *ctx)
{
	struct fsroles *roles = ctx;
	struct world *world = roles->world;

	if (!world->faults_on)
		return;
	const struct node_roles now = node_roles_now(world);
	const int64_t down_ns = world_between(world, 3, 8) * NS_PER_SEC;
	const struct node *witness = draw_node(world, now.witnesses);

	roles->first = draw_node(world, now.data);
	faults_rest(world, down_ns);
	node_reboot(world, roles->first, down_ns);
	if (witness && world_chance(world, 0.3))
		daemon_of(witness)->volume.low_until_ns =
			world->now_ns + down_ns;
	task_post_outside(world,
			  down_ns + world_between(world, -200, 800) * NS_PER_MS,
			  fail_second, roles);
}

void fsroles_start(struct world *world, struct fsorder *order,
		   const struct fsmembers *members)
{
	struct fsroles *roles = calloc(1, sizeof(*roles));

	CHECK(roles);
	*roles = (struct fsroles){
		.world = world, .order = order, .members = members};
	world->daemons->reads_back = on_read_back;
	world->daemons->reads_back_ctx = roles;
	task_post_outside(world, world_between(world, 3, 30) * NS_PER_SEC,
			  operate, roles);
	task_post_outside(world, world_between(world, 3, 30) * NS_PER_SEC,
			  fail_first, roles);
}
