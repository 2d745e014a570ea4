/* Faults, calm, rest, and the last checks. */
#include "tests/sim/daemon/phases.h"

#include <stdlib.h>

#include "common/check.h"
#include "tests/sim/changes.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/mishaps.h"
#include "tests/sim/daemon/probe.h"
#include "tests/sim/daemon/raftd_side.h"
#include "tests/sim/daemon/versions.h"
#include "tests/sim/daemon/workloads.h"
#include "tests/sim/faults.h"
#include "tests/sim/founders.h"
#include "tests/sim/settings.h"

#define INSPECT_NS NS_PER_SEC
#define POLL_NS	   (50 * NS_PER_MS)
#define LIMIT_NS   (180 * NS_PER_SEC) /* for anything, once it is calm */
/* storaged ends the chunk id ranges of its earlier lives once a minute. That is
 * also longer than a session with its grace, a hold and a request. */
#define REST_NS		 (65 * NS_PER_SEC)
#define LAST_CHECKPOINTS 3 /* at most: some clients never stop renewing */

struct phases {
	const struct workload *const *workloads;
	void *contexts[WORKLOADS_MAX];
};

static bool has_leases(enum sim_scenario scenario)
{
	return scenario == SCENARIO_FILES || scenario == SCENARIO_LOCKS ||
	       scenario == SCENARIO_DELEGATIONS ||
	       scenario == SCENARIO_LEASES || scenario == SCENARIO_CACHE ||
	       scenario == SCENARIO_OWNERS;
}

void phases_profile(struct world *world)
{
	world->profile.odd_clocks = has_leases(world->options.scenario) &&
				    world->options.seed % 5 >= 3;
	world->profile.worst_clocks =
		world->profile.odd_clocks && world->options.seed % 5 == 4;
	world->profile.rho_ppb = 200000;
	world->profile.external = false;
	/* Without leases, every read needs a read index. */
	if (world_chance(world, 0.25))
		world->profile.lease_ns = 0;
	if (world_chance(world, 0.5))
		world->profile.snapshot_every /= 4;
	if (world->options.scenario == SCENARIO_STANDBY)
		world->profile.log_bytes_max = 16 * MIB;
}

static void inspect(void *ctx)
{
	struct world *world = ctx;
	const struct phases *phases = world->daemons->phases;

	for (uint32_t i = 0; phases->workloads[i]; i++)
		if (phases->workloads[i]->inspect)
			phases->workloads[i]->inspect(world,
						      phases->contexts[i]);
}

void phases_inspect_soon(struct world *world)
{
	task_post_outside(world, 0, inspect, world);
}

static void inspect_regularly(void *ctx)
{
	inspect(ctx);
	task_post_outside(ctx, INSPECT_NS, inspect_regularly, ctx);
}

static void expect(struct world *world, bool (*fact)(struct world *, void *),
		   void *ctx, const char *what)
{
	const int64_t end_ns = world->now_ns + LIMIT_NS;

	while (!fact(world, ctx)) {
		if (world->now_ns >= end_ns) {
			world_violate(
				world, 0, "liveness",
				"not done after %.0f s without faults: %s",
				(double)LIMIT_NS / 1e9, what);
			return;
		}
		world_run_until(world, world->now_ns + POLL_NS);
	}
}

static bool all_caught_up(struct world *world, void *ctx)
{
	(void)ctx;
	for (uint32_t i = 0; i < world->node_count; i++)
		if (port_members(world) >> i & 1 &&
		    !port_node_is_caught_up(world, i))
			return false;
	return true;
}

static void calm_down(struct world *world, const struct phases *phases)
{
	const struct workload *const *workloads = phases->workloads;

	mishaps_end(world);
	faults_end(world);
	for (uint32_t i = 0; workloads[i]; i++)
		if (workloads[i]->calm)
			workloads[i]->calm(world, phases->contexts[i]);
	for (uint32_t i = 0; workloads[i]; i++)
		if (workloads[i]->done)
			expect(world, workloads[i]->done, phases->contexts[i],
			       workloads[i]->name);
	for (uint32_t i = 0; workloads[i]; i++)
		if (workloads[i]->drill)
			expect(world, workloads[i]->drill, phases->contexts[i],
			       "the drills");
}

/* False: an entry was committed meanwhile. */
static bool checkpoint_all(struct world *world)
{
	const uint64_t index = world->facts->committed_last;

	for (uint32_t i = 0; i < world->node_count; i++)
		raftd_side_want_checkpoint(&world->nodes[i]);
	world_run_until(world, world->now_ns + 2 * NS_PER_SEC);
	expect(world, all_caught_up, NULL, "applying the log");
	return world->facts->committed_last == index;
}

/* Chunks of uploads that failed stay as long as their id range, which a restart
 * ends. But a restart also sweeps, and would hide chunks that were forgotten:
 * so half of the seeds have one. Freed chunks go with the next checkpoint, and
 * that needs a new entry. */
static void rest(struct world *world)
{
	const bool restarts = world_chance(world, 0.5);

	world_trace(world, 0, "the cluster rests");
	for (uint32_t i = 0; restarts && i < world->node_count; i++) {
		daemons_restart(&world->nodes[i], 0);
		world_run_until(world, world->now_ns + NS_PER_SEC);
	}
	world_run_until(world, world->now_ns + REST_NS);
	expect(world, probe_is_done, probe_start(world),
	       "a session on every node");
	expect(world, all_caught_up, NULL, "applying the log");
	/* A late entry may end an id range, and so free more chunks. */
	for (uint32_t i = 0; i < LAST_CHECKPOINTS; i++)
		if (checkpoint_all(world))
			break;
}

void phases_run(struct world *world)
{
	struct phases *phases = calloc(1, sizeof(*phases));

	CHECK(phases);
	phases->workloads = workloads_of(world->options.scenario);
	daemons_init(world);
	world->daemons->phases = phases;
	versions_init(world);
	founders_start(world);
	faults_init(world);
	changes_init(world);
	settings_init(world);
	mishaps_init(world);
	for (uint32_t i = 0; phases->workloads[i]; i++)
		phases->contexts[i] = phases->workloads[i]->start(world);
	inspect_regularly(world);
	/* A second here costs more than one of the other scenarios. */
	world_run_until(world, world->options.duration_ns / 2);
	calm_down(world, phases);
	rest(world);
	versions_finish(world);
	for (uint32_t i = 0; phases->workloads[i]; i++)
		if (phases->workloads[i]->finish)
			phases->workloads[i]->finish(world,
						     phases->contexts[i]);
}
