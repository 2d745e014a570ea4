/* The mount only reads with even seeds, and only changes with odd ones. */
#include "tests/sim/client/failover_workload.h"

#include <stdlib.h>

#include "client/lib/raftfs.h"
#include "common/check.h"
#include "storaged/core/command.h"
#include "tests/sim/client/library.h"
#include "tests/sim/cuts.h"
#include "tests/sim/node.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

#define THINK_NS    (100 * NS_PER_MS)
#define FAILOVER_NS (3 * NS_PER_SEC)
#define SICK_NS	    (9 * NS_PER_SEC)
#define SETTLE_NS   (11 * NS_PER_SEC)

enum sickness_kind { STORAGED_HANGS, RAFTD_HANGS, CUT_OFF, REBOOTS, KINDS };

struct failover_run {
	struct world *world;
	struct library *mount;
	struct node *home;
	DistributedFs__FileAttr attr;
	bool only_reads;
	bool has_left;
	uint32_t struck_count;
	int64_t asked_ns, sick_until_ns, unsettled_ns; /* true times */
};

static void ask(void *ctx);

static void judge(struct failover_run *run, const struct call *call)
{
	const struct world_profile *profile = &run->world->profile;
	const int64_t took_ns = run->world->now_ns - run->asked_ns;
	const bool is_away = run->mount->failover.is_away;

	if (call->err != RFS_ERR_OK ||
	    took_ns > FAILOVER_NS + profile->lease_longest_ns +
			      2 * profile->election_max_ns)
		world_violate(run->world, run->home->id, "slow-failover",
			      "a call ends after %.1f s: %s",
			      (double)took_ns / 1e9, rfs_err_name(call->err));
	run->has_left |= is_away;
}

static void on_answer(void *ctx, struct call *call)
{
	struct failover_run *run = ctx;

	if (run->struck_count > 0)
		judge(run, call);
	if (!run->mount->closed)
		port_after(run->mount->port, THINK_NS, ask, run);
}

static void ask(void *ctx)
{
	struct failover_run *run = ctx;
	struct call *call = library_call(
		run->mount, run->only_reads ? OP(GETATTR) : OP(SETATTR));

	call->request.ino = RAFTFS_ROOT_INO;
	if (!run->only_reads) {
		call->mutation = true;
		call->request.attr = &run->attr;
		call->request.attr_mask = COMMAND_SET_UID;
	}
	run->asked_ns = run->world->now_ns;
	library_run(call, on_answer, run);
}

static void *start(struct world *world)
{
	static const struct library_options options = {
		.name = "mount",
		.spared = true,
		.one_node = true,
		.timeout_ns = RAFTFS_TIMEOUT_NS};
	struct failover_run *run = calloc(1, sizeof(*run));

	CHECK(run != NULL);
	run->world = world;
	run->home = &world->nodes[options.first_node];
	run->mount = library_new(world, &options);
	run->only_reads = world->options.seed % 2 == 0;
	distributed_fs__file_attr__init(&run->attr);
	ask(run);
	return run;
}

static void strike(struct failover_run *run, enum sickness_kind kind)
{
	struct world *world = run->world;

	world_trace(world, run->home->id, "falls sick in way %d", kind);
	run->sick_until_ns = world->now_ns + SICK_NS;
	run->has_left = false;
	if (kind == CUT_OFF)
		cuts_one(world, run->home->index, true, true, SICK_NS);
	else if (kind == REBOOTS)
		node_reboot(world, run->home, SICK_NS);
	else
		node_pause(world, run->home,
			   kind == RAFTD_HANGS ? PROC_RAFTD : PROC_STORAGED,
			   SICK_NS);
}

static bool done(struct world *world, void *ctx)
{
	struct failover_run *run = ctx;
	const bool is_sick = world->now_ns < run->sick_until_ns;
	const bool is_away = run->mount->failover.is_away;

	if (is_sick && run->has_left && !is_away)
		world_violate(world, run->home->id, "early-return",
			      "the mount is back at its sick node");
	if (is_sick || is_away || run->unsettled_ns == 0 ||
	    world->now_ns - run->asked_ns > NS_PER_SEC)
		run->unsettled_ns = world->now_ns;
	if (world->now_ns - run->unsettled_ns < SETTLE_NS)
		return false;
	if (run->struck_count < KINDS) {
		strike(run, run->struck_count++);
		return false;
	}
	library_close(run->mount);
	return true;
}

const struct workload failover_workload = {
	.name = "the return of a mount to its node",
	.start = start,
	.done = done,
};
