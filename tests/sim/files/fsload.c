/* Each user thinks, draws an operation and waits for its end. */
#include "tests/sim/files/fsload.h"

#include <stdlib.h>

#include "common/check.h"
#include "common/pastino.h"
#include "tests/sim/files/fsaims.h"
#include "tests/sim/files/fsclient.h"
#include "tests/sim/files/fsdecay.h"
#include "tests/sim/files/fsdisks.h"
#include "tests/sim/files/fsdraw.h"
#include "tests/sim/files/fshealth.h"
#include "tests/sim/files/fsmembers.h"
#include "tests/sim/files/fsobjects.h"
#include "tests/sim/files/fsoutage.h"
#include "tests/sim/files/fsroles.h"
#include "tests/sim/files/fswindow.h"

#define USERS	 4
#define QUIET_NS (18 * NS_PER_SEC)
/* After the faults: several times any timeout of a client or of storaged. */
#define BACKFILL_NS (90 * NS_PER_SEC)

struct user {
	struct fsload *load;
	struct fsclient *client;
};

/* Reads everything on one node, an inode at a time. */
struct probe {
	struct fsload *load;
	struct fsclient *client;
	uint32_t node;
	uint32_t tree; /* 0: the present; then the snapshots */
	uint32_t inode;
};

struct fsload {
	struct world *world;
	struct fschunks *chunks;
	struct fsorder *order;
	struct fsaims *aims;
	struct fsdecay *decay; /* these two: only in `copies` */
	struct fsmembers *members;
	struct fsoutage *outage; /* these two: only with roles */
	struct fsdisks *disks;
	struct fswindow *window; /* NULL: this run has no window */
	struct user users[USERS];
	struct probe probes[SIM_NODES_MAX];
	int64_t think_ns, calm_ns, inspected_ns;
	bool has_quiet_spells;
	bool has_changed;
	struct fs_op last_change; /* that succeeded */
	bool is_calm, is_probing;
};

static void think(struct user *user);

static void on_user_done(void *ctx, const struct fs_op *op, bool succeeded)
{
	struct user *user = ctx;

	if (succeeded && !fsmodel_is_read(op->kind)) {
		user->load->has_changed = true;
		user->load->last_change = *op;
	}
	think(user);
}

/* storaged compacts only files that have not changed for 10 s. */
static bool only_reads(const struct fsload *load)
{
	return load->has_quiet_spells &&
	       load->world->now_ns / QUIET_NS % 2 == 1;
}

static void on_user_wakes(void *ctx)
{
	struct user *user = ctx;
	struct fsload *load = user->load;
	struct world *world = load->world;
	struct fsclient_plan plan = {.node = fsclient_node(user->client),
				     .done = on_user_done,
				     .ctx = user};
	struct fs_op op;

	if (load->is_calm)
		return;
	const struct fs_tree *tree = fsorder_present(load->order);

	if (load->window && world_chance(world, 0.01))
		op = fswindow_draw(load->window);
	else if (!only_reads(load) && world_chance(world, 0.5))
		op = fsdraw_change(world, tree);
	else if (load->has_changed && world_chance(world, 0.5))
		op = fsdraw_read_after(world, &load->last_change);
	else
		op = fsdraw_read(world, tree);
	if (world_chance(world, 0.2))
		plan.node = (uint32_t)world_between(world, 0,
						    world->node_count - 1);
	plan.is_patient = world_chance(world, 0.1);
	fsclient_call(user->client, &op, &plan);
}

/* Users pause between bursts. The bursts of all begin together, so that a few
 * operations a second still overlap. */
static void think(struct user *user)
{
	const struct fsload *load = user->load;
	struct world *world = load->world;
	int64_t after_ns = world_exponential(world, NS_PER_MS);

	if (world_chance(world, 0.25))
		after_ns += load->think_ns - world->now_ns % load->think_ns;
	port_after(fsclient_port(user->client), after_ns, on_user_wakes, user);
}

static void *start(struct world *world)
{
	static const char *const names[USERS] = {"user-1", "user-2", "user-3",
						 "user-4"};
	struct fsload *load = calloc(1, sizeof(*load));

	CHECK(load);
	load->world = world;
	load->chunks = fschunks_new(world);
	load->order = fsorder_new(world, load->chunks);
	load->aims = fsaims_new(world, load->order);
	if (world->options.scenario == SCENARIO_OBJECTS)
		fsobjects_start(world, load->order);
	if (world->options.scenario == SCENARIO_COPIES) {
		load->decay = fsdecay_new(world, load->order);
		load->members = fsmembers_new(world, load->order, load->decay);
	}
	if (world->options.has_roles) {
		fsroles_start(world, load->order, load->members);
		load->outage = fsoutage_new(load->order);
		load->disks = fsdisks_new(world, load->order);
	}
	if (world->options.scenario == SCENARIO_FILES &&
	    !world->options.has_roles && world_chance(world, 0.5))
		load->window = fswindow_new(load->order);
	load->has_quiet_spells = world_chance(world, 0.5);
	load->think_ns = world_between(world, 300, 900) * NS_PER_MS;
	for (uint32_t i = 0; i < USERS; i++) {
		const struct port_options options = {.name = names[i],
						     .spared = i > 1};
		struct user *user = &load->users[i];

		user->load = load;
		user->client = fsclient_new(world, load->order, &options);
		think(user);
	}
	return load;
}

/* --- the end --- */

static void probe_next(void *ctx, const struct fs_op *last, bool succeeded)
{
	struct probe *probe = ctx;
	const struct fs_tree *present = fsorder_present(probe->load->order);
	const struct fsclient_plan plan = {probe->node, true, true, probe_next,
					   probe};

	(void)last;
	(void)succeeded;
	CHECK(present);
	for (; probe->tree <= FS_SNAPSHOTS; probe->tree++, probe->inode = 0) {
		const struct fs_snapshot from =
			probe->tree ? present->snapshots[probe->tree - 1]
				    : (struct fs_snapshot){.tree = present};

		if (!from.tree || probe->inode >= from.tree->count)
			continue;
		const struct fs_inode *inode =
			&from.tree->inodes[probe->inode++];
		const struct fs_op op = {
			.kind = inode->is_dir ? FS_READDIR : FS_READ,
			.ino = probe->tree ? pastino_make(from.tag, inode->ino)
					   : inode->ino,
			.length = FSDRAW_WHOLE};

		fsclient_call(probe->client, &op, &plan);
		return;
	}
}

static void start_probes(struct fsload *load)
{
	const struct port_options options = {.name = "probe", .spared = true};

	load->is_probing = true;
	for (uint32_t i = 0; i < load->world->node_count; i++) {
		load->probes[i] = (struct probe){
			.load = load,
			.client = fsclient_new(load->world, load->order,
					       &options),
			.node = i};
		if (port_members(load->world) >> i & 1)
			probe_next(&load->probes[i], NULL, true);
	}
}

static void calm(struct world *world, void *ctx)
{
	struct fsload *load = ctx;

	load->is_calm = true;
	load->calm_ns = world->now_ns;
	if (load->disks)
		fsdisks_calm(load->disks);
}

static bool done(struct world *world, void *ctx)
{
	struct fsload *load = ctx;

	if (fsaims_is_busy(load->aims) || !fsobjects_are_off(load->order))
		return false;
	if (load->decay && (fsdecay_is_busy(load->decay) ||
			    fsmembers_is_busy(load->members))) {
		load->calm_ns = world->now_ns;
		return false;
	}
	for (uint32_t i = 0; i < USERS; i++)
		if (fsclient_is_busy(load->users[i].client))
			return false;
	/* A read would fetch what a node has failed to fetch by itself. */
	if (!load->is_probing &&
	    (load->inspected_ns <= load->calm_ns ||
	     !fschunks_are_everywhere(load->chunks,
				      world->now_ns >
					      load->calm_ns + BACKFILL_NS)))
		return false;
	if (!load->is_probing)
		start_probes(load);
	for (uint32_t i = 0; i < world->node_count; i++)
		if (fsclient_is_busy(load->probes[i].client))
			return false;
	return true;
}

static bool drill(struct world *world, void *ctx)
{
	struct fsload *load = ctx;

	if (load->window)
		return fswindow_advance(load->window);
	return !world->options.has_roles ||
	       (fsoutage_advance(load->outage) && fsdisks_advance(load->disks));
}

static void inspect(struct world *world, void *ctx)
{
	struct fsload *load = ctx;

	/* Listing the disks is costly, and little happens during the rest. */
	if (load->is_probing &&
	    world->now_ns < load->inspected_ns + 10 * NS_PER_SEC)
		return;
	load->inspected_ns = world->now_ns;
	fsorder_present(load->order);
	fschunks_inspect(load->chunks);
	if (load->decay)
		fshealth_inspect(world, load->chunks);
}

static void finish(struct world *world, void *ctx)
{
	struct fsload *load = ctx;
	const struct fs_tree *tree = fsorder_present(load->order);

	fschunks_inspect(load->chunks);
	fschunks_finish(load->chunks, tree);
	if (world->options.has_roles)
		fsroles_finish(world, load->chunks);
	if (load->decay)
		fshealth_finish(world, load->chunks);
}

const struct workload fsload_workload = {
	.name = "files",
	.start = start,
	.calm = calm,
	.done = done,
	.drill = drill,
	.finish = finish,
	.inspect = inspect,
};
