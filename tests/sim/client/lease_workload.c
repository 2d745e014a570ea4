/* The mounts of a run, and the plain writer. */
#include "tests/sim/client/lease_workload.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/raftfs.h"
#include "common/check.h"
#include "common/list.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/hold_records.h"
#include "tests/sim/client/lease_program.h"
#include "tests/sim/clocks.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

#define MOUNTS	      3u /* at a time */
#define PROCESSES_MAX 16u
#define PROGRAMS      3u
#define KILL_EVERY_NS (20 * NS_PER_SEC)
#define WRITE_GAP_NS  (2 * NS_PER_SEC)
#define TICK_NS	      (100 * NS_PER_MS)
#define SLOW_PPB      (-CLOCKS_ODD_PPB)

/* After the faults, the cluster gets RECOVERY_NS to elect and to catch up. Then
 * so many changes are timed. */
#define RECOVERY_NS  (6 * NS_PER_SEC)
#define TIMED_WRITES 8u
/* One mount may stop just when the lease of another is broken. */
#define WRITE_LIMIT_NS (MOUNTS * LEASES_BREAK_NS + NS_PER_SEC)
/* So long a node repeats a change by itself, less a margin for its clock. */
#define REPEATS_NS (1900 * NS_PER_MS)

struct mount_process {
	struct lease_run *run;
	char name[16];
	struct lease_mount *mount;
	uint32_t dir_count; /* that it has looked up */
	struct lease_program programs[PROGRAMS];
};

struct lease_run {
	struct world *world;
	struct lease_group group;
	struct library *writer;
	double change_chance;
	struct mount_process processes[PROCESSES_MAX];
	uint32_t process_count;
	DistributedFs__FileAttr attr;
	bool has_quota;
	int64_t timed_from_ns;
	int64_t began_ns; /* of the writer's change; 0: it is not timed */
	uint32_t timed_count;
};

static void name_dir(struct call *call, uint64_t parent, uint32_t dir)
{
	const char *name = lease_truth_dir_name(dir);

	call->request.ino = parent;
	call->request.name =
		(ProtobufCBinaryData){strlen(name), (uint8_t *)name};
}

/* --- mounts --- */

static void start_programs(struct mount_process *process)
{
	struct lease_run *run = process->run;
	struct world *world = run->world;
	const int64_t home = world_between(world, 0, LEASE_DIRS - 1);

	for (uint32_t i = 0; i < PROGRAMS; i++) {
		process->programs[i] = (struct lease_program){
			.mount = process->mount,
			.thread = (int32_t)i + 1,
			.home = (uint32_t)home,
			.think_ns = world_between(world, 50, 300) * NS_PER_MS,
			.change_chance = run->change_chance,
		};
		lease_program_start(&process->programs[i]);
	}
}

static void find_dirs(void *ctx);

static void on_found(void *ctx, struct call *call)
{
	struct mount_process *process = ctx;

	process->dir_count += call->err == RFS_ERR_OK;
	port_after(process->mount->library->port, TICK_NS, find_dirs, process);
}

/* A remote mount needs their tickets. */
static void find_dirs(void *ctx)
{
	struct mount_process *process = ctx;
	struct lease_mount *mount = process->mount;

	if (process->dir_count == LEASE_DIRS) {
		start_programs(process);
		return;
	}
	struct call *call = library_call(mount->library, OP(LOOKUP));

	name_dir(call, lease_kernel_dir(&mount->kernel, 0), process->dir_count);
	library_run(call, on_found, process);
}

/* With the short time limit, changes end with an unknown outcome. */
static void start_process(struct lease_run *run)
{
	static const int64_t timeouts_ms[] = {300, 300, 2000, 10000};
	struct mount_process *process = &run->processes[run->process_count++];
	struct world *world = run->world;
	struct library_options options = {.name = process->name,
					  .keeps_session = true};

	options.remote = world_chance(world, 0.4);
	options.one_node = !options.remote;
	options.timeout_ns =
		timeouts_ms[world_between(world, 0, 3)] * NS_PER_MS;
	options.first_node =
		(uint32_t)world_between(world, 0, world->node_count - 1);
	options.busy_chance = world_chance(world, 0.3) ? 0.05 : 0;
	options.break_chance = world_chance(world, 0.3) ? 0.005 : 0;
	snprintf(process->name, sizeof(process->name), "%s%u",
		 options.remote ? "remote" : "mount", run->process_count);
	struct library *library = library_new(world, &options);

	if (world_chance(world, 0.5))
		port_set_rate(library->port, SLOW_PPB);
	process->run = run;
	process->dir_count = 1;
	process->mount = lease_mount_new(&run->group, library);
	port_after(library->port, 0, find_dirs, process);
}

static void replace_one(void *ctx)
{
	struct lease_run *run = ctx;
	struct world *world = run->world;
	const struct mount_process *process = &run->processes[world_between(
		world, 0, run->process_count - 1)];

	if (!run->group.stalls || run->process_count == PROCESSES_MAX)
		return;
	if (!process->mount->is_dead) {
		world_trace(world, 0, "%s is killed", process->name);
		world_cover(world, COVER_LESSEES_KILLED);
		lease_mount_kill(process->mount);
		start_process(run);
	}
	port_after(run->group.port, world_exponential(world, KILL_EVERY_NS / 2),
		   replace_one, run);
}

static void check_mounts(void *ctx)
{
	const struct lease_run *run = ctx;
	struct lease_mount *mount;

	DL_FOREACH (run->group.mounts, mount)
		lease_mount_check(mount);
}

/* --- the writer --- */

static void write_one(void *ctx);

static void on_written(void *ctx, struct call *call)
{
	struct lease_run *run = ctx;
	struct world *world = run->world;
	const int64_t waited_ns = world->now_ns - run->began_ns;

	if (run->began_ns != 0) {
		if (call->err != RFS_ERR_OK || waited_ns > WRITE_LIMIT_NS)
			world_violate(world, 0, "writer-waits",
				      "op %d takes %.3f s: %s",
				      call->request.op, (double)waited_ns / 1e9,
				      rfs_err_name(call->err));
		if (call->backoff_ns != 0 && waited_ns < REPEATS_NS)
			world_violate(world, 0, "writer-resends",
				      "op %d was sent again within %.3f s",
				      call->request.op,
				      (double)waited_ns / 1e9);
		world_cover(world, COVER_TIMED_WRITES);
		run->timed_count++;
	}
	port_after(run->group.port, world_exponential(world, WRITE_GAP_NS),
		   write_one, run);
}

/* A quota changes the ctime of its directory, and has no session. */
static void write_one(void *ctx)
{
	struct lease_run *run = ctx;
	struct world *world = run->world;
	struct lease_truth *truth = &run->group.truth;
	const bool is_timed = world->now_ns >= run->timed_from_ns &&
			      !delegations_any(&truth->kv);

	if (run->timed_count == TIMED_WRITES) {
		run->group.stalls = false;
		return;
	}
	struct call *call = library_call(run->writer, OP(SETATTR));

	run->began_ns = is_timed ? world->now_ns : 0;
	if (!is_timed && (run->has_quota || world_chance(world, 0.15))) {
		run->has_quota = !run->has_quota;
		call->request.op = OP(SET_QUOTA);
		call->request.ino = truth->dirs[LEASE_DIRS - 1];
		call->request.length = run->has_quota ? 1000 : 0;
	} else {
		call->mutation = true;
		call->request.ino =
			truth->dirs[world_between(world, 0, LEASE_DIRS - 1)];
		call->request.attr = &run->attr;
		call->request.attr_mask =
			DISTRIBUTED_FS__ATTR_MASK__ATTR_MTIME_NOW;
	}
	library_run(call, on_written, run);
}

/* --- the beginning --- */

static void make_dirs(void *ctx);

static void on_dir(void *ctx, struct call *call)
{
	struct lease_run *run = ctx;

	(void)call;
	port_after(run->group.port, TICK_NS, make_dirs, run);
}

static void make_dirs(void *ctx)
{
	struct lease_run *run = ctx;
	const uint64_t *dirs = run->group.truth.dirs;

	for (uint32_t dir = 0; dir < LEASE_DIRS; dir++) {
		if (dirs[dir] != 0)
			continue;
		struct call *call = library_call(run->writer, OP(MKDIR));

		call->mutation = true;
		call->request.mode = 0755;
		name_dir(call, dir == 0 ? INODE_ROOT : dirs[0], dir);
		library_run(call, on_dir, run);
		return;
	}
	for (uint32_t i = 0; i < MOUNTS; i++)
		start_process(run);
	port_after(run->group.port, KILL_EVERY_NS / 2, replace_one, run);
	write_one(run);
}

static void *start(struct world *world)
{
	static const double change_chances[] = {0.03, 0.08, 0.2};
	static const struct library_options options = {
		.name = "writer",
		.spared = true,
		.timeout_ns = RAFTFS_TIMEOUT_NS};
	struct lease_run *run = calloc(1, sizeof(*run));

	CHECK(run != NULL);
	run->world = world;
	run->writer = library_new(world, &options);
	run->change_chance = change_chances[world_between(world, 0, 2)];
	run->timed_from_ns = INT64_MAX;
	distributed_fs__file_attr__init(&run->attr);
	run->group.port = run->writer->port;
	run->group.stalls = true;
	run->group.holds = world_chance(world, 0.7);
	run->group.truth.changed = check_mounts;
	run->group.truth.ctx = run;
	lease_truth_start(&run->group.truth, world);
	port_after(run->group.port, 0, make_dirs, run);
	return run;
}

/* --- the end --- */

static void calm(struct world *world, void *ctx)
{
	struct lease_run *run = ctx;

	run->group.holds = false;
	run->timed_from_ns = world->now_ns + RECOVERY_NS;
}

/* The leases of the dead mounts must end by themselves. */
static bool done(struct world *world, void *ctx)
{
	struct lease_run *run = ctx;
	struct lease_mount *mount;

	(void)world;
	if (run->group.stalls)
		return false;
	DL_FOREACH (run->group.mounts, mount)
		lease_mount_kill(mount);
	return true;
}

static void finish(struct world *world, void *ctx)
{
	struct lease_run *run = ctx;
	struct hold hold = {.number = 0};

	while (hold_records_next(&run->group.truth.kv, &hold))
		if (hold.session != HOLD_ENDED)
			world_violate(world, 0, "lease-left",
				      "session %ju has hold %ju at the end",
				      (uintmax_t)hold.session,
				      (uintmax_t)hold.number);
}

const struct workload lease_workload = {
	.name = "leases",
	.start = start,
	.calm = calm,
	.done = done,
	.finish = finish,
};
