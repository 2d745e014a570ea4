/* A table of steps. Each has an action, and a result that is polled. */
#include "tests/sim/files/fsoutage.h"

#include <stdlib.h>

#include "common/check.h"
#include "tests/sim/changes.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/node_roles.h"
#include "tests/sim/files/fsclient.h"
#include "tests/sim/files/fsdraw.h"

#define ALL_PROCS      ((1u << PROC_COUNT) - 1)
#define STEP_NS	       (45 * NS_PER_SEC)
#define EXCUSE_NS      (2 * NS_PER_SEC)
#define SECOND_DOWN_NS (8 * NS_PER_SEC)
#define WRITE_BYTES    2048 /* above inline_max */

struct fsoutage {
	struct world *world;
	struct fsorder *order;
	struct fsclient *client;
	struct node_roles roles; /* at the beginning */
	uint32_t down;		 /* a bit for each node's index */
	uint32_t step;
	int64_t begun_ns;     /* of the step; 0: it has not begun */
	int64_t unexcused_ns; /* when a witness last had no excuse */
	struct fs_op write;   /* the last one */
	uint64_t write_index; /* committed before it */
	int64_t write_ns;
	bool has_succeeded;
};

static int spare_count(const struct fsoutage *outage)
{
	return (__builtin_popcount(outage->roles.data |
				   outage->roles.witnesses) -
		1) /
	       2;
}

static void on_done(void *ctx, const struct fs_op *op, bool succeeded)
{
	(void)op;
	((struct fsoutage *)ctx)->has_succeeded = succeeded;
}

/* Asks any member that runs, also a witness. */
static void call(struct fsoutage *outage, const struct fs_op *op)
{
	struct world *world = outage->world;
	struct fsclient_plan plan = {.stays = true,
				     .is_patient = true,
				     .done = on_done,
				     .ctx = outage};

	do
		plan.node = (uint32_t)world_between(world, 0,
						    world->node_count - 1);
	while (!((port_members(world) & ~outage->down) >> plan.node & 1));
	fsclient_call(outage->client, op, &plan);
}

/* --- actions --- */

static void set_down(struct fsoutage *outage, uint32_t nodes)
{
	struct world *world = outage->world;

	for (uint32_t i = 0; i < world->node_count; i++) {
		struct node *node = &world->nodes[i];

		if (nodes >> i & 1) {
			node_reboot(world, node, 1);
			node->lost = true;
		} else if (outage->down >> i & 1) {
			node->lost = false;
			node_start(world, node, ALL_PROCS);
		}
	}
	outage->down = nodes;
}

static void fail_next(struct fsoutage *outage)
{
	uint32_t nodes = outage->roles.data & ~outage->down;

	while (__builtin_popcount(nodes) > spare_count(outage))
		nodes &= nodes - 1;
	set_down(outage, nodes);
}

static void set_witnesses_low(struct fsoutage *outage, int64_t until_ns)
{
	for (uint32_t i = 0; i < outage->world->node_count; i++)
		if (outage->roles.witnesses >> i & 1)
			outage->world->daemons->nodes[i].volume.low_until_ns =
				until_ns;
}

static void fill_witnesses(struct fsoutage *outage)
{
	set_witnesses_low(outage, INT64_MAX);
}

static void fail_next_and_read(struct fsoutage *outage)
{
	const struct fs_inode *dir =
		fsmodel_find(fsorder_present(outage->order), outage->write.ino);

	CHECK(dir);
	const struct fs_op op = {.kind = FS_READ,
				 .ino = dir->names[outage->write.name],
				 .length = FSDRAW_WHOLE};

	set_witnesses_low(outage, 0);
	fail_next(outage);
	call(outage, &op);
}

/* --- results --- */

/* Writes until one write has succeeded. The length selects its flags. */
static bool has_written(struct fsoutage *outage)
{
	struct world *world = outage->world;

	if (outage->has_succeeded || fsclient_is_busy(outage->client))
		return outage->has_succeeded;
	const size_t bytes = WRITE_BYTES + (size_t)world_between(world, 0, 2);

	outage->write =
		fsdraw_put(world, fsorder_present(outage->order), bytes);
	outage->write_index = world->facts->committed_last;
	outage->write_ns = world->now_ns;
	call(outage, &outage->write);
	return false;
}

/* A link may still be down, so this writes again after a failure. Witnesses
 * that are half of the voters cannot be bypassed. */
static bool has_bypassed(struct fsoutage *outage)
{
	if (!has_written(outage))
		return false;
	struct fschunks *chunks = fsorder_chunks(outage->order);

	if (outage->world->now_ns < outage->write_ns + NS_PER_SEC)
		return false;
	for (struct fschunk *chunk = NULL;
	     (chunk = fschunks_next(chunks, chunk));)
		if (chunk->named_index > outage->write_index &&
		    (chunk->dropped ||
		     fschunks_sound_blocks(chunks, chunk,
					   outage->roles.witnesses)))
			outage->has_succeeded = false;
	return outage->has_succeeded ||
	       __builtin_popcount(outage->roles.data) ==
		       __builtin_popcount(outage->roles.witnesses);
}

static bool is_refused(struct fsoutage *outage)
{
	if (fsclient_error(outage->client) == RFS_ERR_NOSPC) {
		world_cover(outage->world, COVER_WITNESS_FULL);
		return true;
	}
	outage->has_succeeded = false;
	return has_written(outage);
}

static bool stay_excused(struct fsoutage *outage)
{
	struct world *world = outage->world;
	const uint32_t left =
		outage->roles.witnesses & ~node_roles_now(world).excused;

	if (left)
		outage->unexcused_ns = world->now_ns;
	if (left && !changes_is_asking(world))
		changes_ask(world, RAFT_CHANGE_ABOUT,
			    (uint32_t)__builtin_ctz(left) + 1,
			    NODE_ROLES_EXCUSE);
	return world->now_ns > outage->unexcused_ns + EXCUSE_NS;
}

static bool has_read(struct fsoutage *outage)
{
	if (outage->world->now_ns < outage->begun_ns + SECOND_DOWN_NS)
		return false;
	if (outage->down && fsclient_is_busy(outage->client))
		world_cover(outage->world, COVER_READS_WAITED);
	set_down(outage, 0);
	return !fsclient_is_busy(outage->client);
}

static bool none_is_excused(struct fsoutage *outage)
{
	return node_roles_now(outage->world).excused == 0;
}

static bool data_node_leads(struct fsoutage *outage)
{
	for (uint32_t i = 0; i < outage->world->node_count; i++)
		if (outage->roles.data >> i & 1 &&
		    outage->world->nodes[i].page.role == RAFT_LEADER)
			return true;
	return false;
}

/* Asks until the first witness has this role. */
static bool has_role(struct fsoutage *outage, enum role role)
{
	struct world *world = outage->world;
	const uint32_t node = (uint32_t)__builtin_ctz(outage->roles.witnesses);
	const bool is_witness = node_roles_now(world).witnesses >> node & 1;

	if (is_witness == (role == ROLE_WITNESS))
		return true;
	if (!changes_is_asking(world))
		changes_ask(world, RAFT_CHANGE_ABOUT, node + 1, role);
	return false;
}

static bool has_refilled(struct fsoutage *outage)
{
	return has_role(outage, ROLE_DATA) &&
	       fschunks_are_everywhere(fsorder_chunks(outage->order), false);
}

static bool is_witness_again(struct fsoutage *outage)
{
	return has_role(outage, ROLE_WITNESS);
}

static const struct step {
	const char *name;
	void (*act)(struct fsoutage *outage); /* may be NULL */
	bool (*is_done)(struct fsoutage *outage);
} steps[] = {
	{"excuse-ends", NULL, none_is_excused},
	{"witness-bypassed", NULL, has_bypassed},
	{"witness-stands-in", fail_next, has_written},
	{"witness-full", fill_witnesses, is_refused},
	{"excuse-lasts", NULL, stay_excused},
	{"excuse-counts", NULL, has_written},
	{"read-waits", fail_next_and_read, has_read},
	{"excuse-ends", NULL, none_is_excused},
	{"data-leads", NULL, data_node_leads},
	{"role-refills", NULL, has_refilled},
	{"role-returns", NULL, is_witness_again},
};

bool fsoutage_advance(struct fsoutage *outage)
{
	struct world *world = outage->world;

	if (outage->step == 0)
		outage->roles = node_roles_now(world);
	if (outage->step == sizeof(steps) / sizeof(steps[0]) ||
	    !outage->roles.witnesses || spare_count(outage) == 0)
		return true;
	const struct step *step = &steps[outage->step];

	if (outage->begun_ns == 0) {
		world_trace(world, 0, "the outage tests %s", step->name);
		outage->begun_ns = world->now_ns;
		outage->has_succeeded = false;
		if (step->act)
			step->act(outage);
	}
	if (step->is_done(outage)) {
		outage->step++;
		outage->begun_ns = 0;
	} else if (world->now_ns > outage->begun_ns + STEP_NS) {
		world_violate(world, 0, step->name,
			      "not within %.0f s; the last reply was %s",
			      (double)STEP_NS / 1e9,
			      rfs_err_name(fsclient_error(outage->client)));
	}
	return false;
}

struct fsoutage *fsoutage_new(struct world *world, struct fsorder *order)
{
	const struct port_options options = {.name = "outage", .spared = true};
	struct fsoutage *outage = calloc(1, sizeof(*outage));

	CHECK(outage);
	outage->world = world;
	outage->order = order;
	outage->client = fsclient_new(world, order, &options);
	return outage;
}
