/* The mounts of a run, from the first directory to the final reading. */
#include "tests/sim/client/deleg_workload.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/check.h"
#include "storaged/core/query.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/guards.h"
#include "tests/sim/client/deleg_program.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

#define HOLDERS	      3u /* at a time, beside one plain client */
#define PROCESSES_MAX 24u
#define PROGRAMS      2u
#define END_EVERY_NS  (20 * NS_PER_SEC)
#define OVERTIME_NS   (40 * NS_PER_SEC)
#define TICK_NS	      (100 * NS_PER_MS)
/* After it, the sessions of dead mounts have ended, and no request is under
 * way. Beside the session's own timeout. */
#define QUIET_NS (15 * NS_PER_SEC)

struct mount_process {
	struct deleg_run *run;
	char name[16];
	struct deleg_mount *mount;
	struct deleg_program programs[PROGRAMS];
	enum { RUNS = 0, STOPS_PROGRAMS, UNMOUNTS, ENDED } state;
};

struct deleg_run {
	struct world *world;
	struct deleg_history history;
	struct deleg_group group;
	struct deleg_quotas quotas;
	struct deleg_program auditor; /* also makes the directories */
	uint64_t dirs[DELEG_DIRS];
	uint32_t dir_count;
	uint32_t attempt_count;
	char dir_name[16];
	double stray_chance;
	struct mount_process processes[PROCESSES_MAX];
	uint32_t process_count;
	enum { WORKING = 0, RECALLING, AUDITING } phase;
	int64_t since_ns; /* of the last recall */
};

static struct library *auditor_of(const struct deleg_run *run)
{
	return run->auditor.mount->library;
}

/* --- mounts --- */

static void crash_soon(void *ctx);

/* Time limits are shorter and longer than a lease. */
static struct library *new_library(struct world *world, const char *name)
{
	static const int64_t timeouts_ms[] = {300, 2000, 10000, 30000};
	struct library_options options = {.name = name, .keeps_session = true};

	options.timeout_ns =
		timeouts_ms[world_between(world, 0, 3)] * NS_PER_MS;
	options.first_node =
		(uint32_t)world_between(world, 0, world->node_count - 1);
	options.one_node = world_chance(world, 0.5);
	options.busy_chance = world_chance(world, 0.3) ? 0.05 : 0;
	return library_new(world, &options);
}

/* Two of the holders may have the same home. */
static void start_process(struct deleg_run *run, bool holds)
{
	static const int64_t commits_s[] = {1, 1, 5, 30};
	struct mount_process *process = &run->processes[run->process_count++];
	struct world *world = run->world;
	const int64_t commit_ns =
		commits_s[world_between(world, 0, 3)] * NS_PER_SEC;
	const uint64_t home =
		run->dirs[world_between(world, 0, DELEG_DIRS - 1)];

	process->run = run;
	snprintf(process->name, sizeof(process->name), "%s%u",
		 holds ? "holder" : "plain", run->process_count);
	process->mount =
		deleg_mount_new(&run->group, new_library(world, process->name),
				holds ? commit_ns : 0);
	for (uint32_t i = 0; i < PROGRAMS; i++) {
		struct deleg_program *program = &process->programs[i];

		*program = (struct deleg_program){
			.history = &run->history,
			.quotas = &run->quotas,
			.mount = process->mount,
			.dirs = run->dirs,
			.home = home,
			.stray_chance = holds ? run->stray_chance : 1,
			.crash_soon = crash_soon,
			.crash_ctx = process,
			.sync_chance = holds ? 0.04 : 0,
		};
		program->think_ns = world_between(world, 300, 1500) *
				    NS_PER_MS * (holds ? 1 : 8);
		deleg_program_start(program);
	}
}

static void stop_programs(struct mount_process *process, bool skip_last_sync)
{
	for (uint32_t i = 0; i < PROGRAMS; i++) {
		process->programs[i].must_stop = true;
		process->programs[i].skips_last_sync = skip_last_sync;
	}
}

static bool have_stopped(const struct mount_process *process)
{
	for (uint32_t i = 0; i < PROGRAMS; i++)
		if (!process->programs[i].stopped)
			return false;
	return true;
}

static void unmount(void *ctx)
{
	struct mount_process *process = ctx;

	if (!have_stopped(process)) {
		port_after(process->mount->library->port, TICK_NS, unmount,
			   process);
		return;
	}
	process->state = UNMOUNTS;
	deleg_program_unmount(&process->programs[0]);
}

static void begin_unmount(struct mount_process *process)
{
	process->state = STOPS_PROGRAMS;
	stop_programs(process, true);
	port_after(process->mount->library->port, 0, unmount, process);
}

static bool may_start_process(const struct deleg_run *run)
{
	return run->group.stalls && run->process_count < PROCESSES_MAX;
}

static void replace(struct mount_process *process, bool kills)
{
	struct deleg_run *run = process->run;
	struct world *world = run->world;

	if (process->state != RUNS || !may_start_process(run))
		return;
	world_trace(world, 0, "%s is %s", process->name,
		    kills ? "killed" : "unmounted");
	world_cover(world,
		    kills ? COVER_HOLDERS_KILLED : COVER_HOLDERS_UNMOUNTED);
	if (kills) {
		process->state = ENDED;
		deleg_mount_kill(process->mount);
	} else {
		begin_unmount(process);
	}
	start_process(run, true);
}

/* Until then, the programs of a stopped mount go on with their calls. */
static void remount_stopped(struct deleg_run *run)
{
	for (uint32_t i = 0; i < run->process_count; i++) {
		struct mount_process *process = &run->processes[i];

		if (process->state != RUNS || !process->mount->is_stopped)
			continue;
		begin_unmount(process);
		if (may_start_process(run))
			start_process(run, true);
	}
}

static void crash(void *process)
{
	replace(process, true);
}

static void crash_soon(void *ctx)
{
	struct mount_process *process = ctx;

	port_after(auditor_of(process->run)->port, 0, crash, process);
}

static void replace_one(void *ctx)
{
	struct deleg_run *run = ctx;
	struct world *world = run->world;
	struct mount_process *process = &run->processes[world_between(
		world, 1, run->process_count - 1)];

	if (!run->group.stalls)
		return;
	replace(process, world_chance(world, 0.4));
	port_after(auditor_of(run)->port,
		   world_exponential(world, END_EVERY_NS), replace_one, run);
}

/* --- the beginning --- */

static void make_dir(void *ctx);

static void on_dir(void *ctx, struct call *call)
{
	struct deleg_run *run = ctx;

	if (call->err == RFS_ERR_OK)
		run->dirs[run->dir_count++] = call->reply->attr->ino;
	if (run->dir_count < DELEG_DIRS) {
		port_after(auditor_of(run)->port, TICK_NS, make_dir, run);
		return;
	}
	if (!run->group.stalls)
		return;
	for (uint32_t i = 0; i <= HOLDERS; i++)
		start_process(run, i > 0);
	deleg_quotas_start(&run->quotas);
	run->group.caches = run->quotas.top_count == 0;
	port_after(auditor_of(run)->port,
		   world_exponential(run->world, END_EVERY_NS), replace_one,
		   run);
}

/* Each attempt has a name of its own, because one may end without an answer. */
static void make_dir(void *ctx)
{
	struct deleg_run *run = ctx;
	struct call *call = library_call(auditor_of(run), OP(MKDIR));
	const int bytes = snprintf(run->dir_name, sizeof(run->dir_name), "d%u",
				   run->attempt_count++);

	call->mutation = true;
	call->request.ino = RAFTFS_ROOT_INO;
	call->request.name =
		(ProtobufCBinaryData){(size_t)bytes, (uint8_t *)run->dir_name};
	call->request.mode = 0755;
	library_run(call, on_dir, run);
}

static void *start(struct world *world)
{
	static const double stray_chances[] = {0.01, 0.05, 0.2};
	static const struct library_options options = {
		.name = "auditor",
		.spared = true,
		.timeout_ns = RAFTFS_TIMEOUT_NS};
	struct deleg_run *run = calloc(1, sizeof(*run));

	CHECK(run != NULL);
	run->world = run->history.world = world;
	run->group.history = &run->history;
	run->group.dirs = run->dirs;
	run->group.stalls = true;
	run->stray_chance = stray_chances[world_between(world, 0, 2)];
	run->auditor.history = &run->history;
	run->auditor.mount =
		deleg_mount_new(&run->group, library_new(world, &options), 0);
	run->quotas = (struct deleg_quotas){.history = &run->history,
					    .admin = run->auditor.mount,
					    .dirs = run->dirs};
	port_after(auditor_of(run)->port, 0, make_dir, run);
	return run;
}

/* Returns the number of lapsed holds that guard. */
static uint32_t inspect_guards(struct world *world, struct kv *kv)
{
	struct lapsed lapsed = {.number = 0};
	struct query_state state;
	uint32_t count = 0;

	CHECK(query_state(kv, &state) == RFS_ERR_OK);
	while (lapsed_next(kv, &lapsed)) {
		struct guards_waiter waiter = {.session = 0};

		if (!lapsed_guards(kv, &lapsed))
			continue;
		count++;
		if (guards_next_waiter(kv, lapsed.number, state.ts_ns, &waiter))
			world_cover(world, COVER_GUARDS_AWAITED);
	}
	return count;
}

static void inspect(struct world *world, void *ctx)
{
	struct deleg_run *run = ctx;
	const struct deleg_mount *mount;
	uint32_t node;
	struct kv kv;

	remount_stopped(run);
	if (!deleg_begin_read(world, &node, &kv))
		return;
	deleg_quotas_inspect(&run->quotas, &kv);
	(void)inspect_guards(world, &kv);
	DL_FOREACH (run->group.mounts, mount)
		deleg_mount_check_recalls(mount, &kv);
	port_node_end_read(world, node, &kv);
}

/* --- the end --- */

static void stop_all(void *ctx)
{
	struct deleg_run *run = ctx;

	run->group.stalls = false;
	for (uint32_t i = 0; i < run->process_count; i++)
		if (run->processes[i].state == RUNS)
			stop_programs(&run->processes[i], false);
}

/* Each new leader restarts the times after which a hold is broken. So mounts go
 * on, with their own faults, for a while in a cluster that has none. */
static void calm(struct world *world, void *ctx)
{
	(void)world;
	port_after(auditor_of(ctx)->port, OVERTIME_NS, stop_all, ctx);
}

static bool is_at_rest(const struct deleg_run *run)
{
	for (uint32_t i = 0; i < run->process_count; i++) {
		const struct mount_process *process = &run->processes[i];

		if (process->state != ENDED &&
		    (process->state == STOPS_PROGRAMS ||
		     run->world->now_ns < process->mount->stalled_until_ns ||
		     !have_stopped(process)))
			return false;
	}
	return run->dir_count == DELEG_DIRS && !run->group.stalls;
}

static void on_all_recalled(void *ctx, struct call *call)
{
	struct deleg_run *run = ctx;
	const int64_t waited_ns = run->world->now_ns - run->since_ns;

	if (call->err != RFS_ERR_OK || waited_ns >= DELEGATIONS_SILENCE_NS)
		world_violate(run->world, 0, "hold-left",
			      "the recall of all holds takes %.1f s: %s",
			      (double)waited_ns / 1e9, rfs_err_name(call->err));
	run->phase = AUDITING;
	deleg_program_audit(&run->auditor);
}

/* A quota can be set only when there is no hold. */
static void recall_all(void *ctx)
{
	struct deleg_run *run = ctx;
	struct call *call = library_call(auditor_of(run), OP(SET_QUOTA));

	call->request.uid = DELEG_CHANGES_MAX + 1;
	call->request.length = 1;
	run->since_ns = run->world->now_ns;
	library_run(call, on_all_recalled, run);
}

static bool done(struct world *world, void *ctx)
{
	struct deleg_run *run = ctx;

	if (run->phase == WORKING && is_at_rest(run)) {
		run->phase = RECALLING;
		port_after(
			auditor_of(run)->port,
			QUIET_NS +
				port_config(world)->storage.session_timeout_ns,
			recall_all, run);
	}
	if (run->phase != AUDITING || !run->auditor.stopped)
		return false;
	deleg_history_check(&run->history);
	/* Sessions that go on would only cost time. */
	while (run->group.mounts != NULL)
		deleg_mount_kill(run->group.mounts);
	return true;
}

static void finish(struct world *world, void *ctx)
{
	struct kv kv;

	(void)ctx;
	for (uint32_t node = 0; node < world->node_count; node++) {
		CHECK(port_node_begin_read(world, node, &kv));
		if (delegations_older(&kv, UINT64_MAX))
			world_violate(world, node + 1, "hold-left",
				      "has a hold at the end");
		if (inspect_guards(world, &kv) > 0)
			world_violate(
				world, node + 1, "endless-wait",
				"has a guard after all mounts have rested");
		port_node_end_read(world, node, &kv);
	}
}

const struct workload deleg_workload = {
	.name = "delegations",
	.start = start,
	.calm = calm,
	.done = done,
	.finish = finish,
	.inspect = inspect,
};
