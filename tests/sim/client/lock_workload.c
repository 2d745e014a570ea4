/* The processes that lock files, from the first to the final reading. */
#include "tests/sim/client/lock_workload.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/raftfs.h"
#include "common/check.h"
#include "tests/sim/client/lock_program.h"
#include "tests/sim/client/lock_runner.h"

#define PROCESSES     4u /* at a time; every other one is a mount */
#define PROCESSES_MAX 16u
#define PROGRAMS      4u
#define KILL_EVERY_NS (20 * NS_PER_SEC)
#define OVERTIME_NS   (40 * NS_PER_SEC)
#define RETRY_NS      (100 * NS_PER_MS)

struct client_process {
	struct lock_run *run;
	char name[16];
	struct library *library;
	struct lock_mount *mount; /* NULL: a program with libraftfs */
	struct lock_program programs[PROGRAMS];
	bool ended;
};

struct lock_run {
	struct world *world;
	struct lock_checks checks;
	struct library *auditor; /* makes the files, and reads them at last */
	uint32_t made_count;
	uint32_t read_count;
	struct client_process processes[PROCESSES_MAX];
	uint32_t process_count;
	struct lock_runners *runners; /* NULL in most runs */
	/* Most locks are shared ones, and all mounts prefer the same file. */
	bool is_for_readers;
	bool is_apart; /* each mount has a file of its own, and none is killed
			*/
	bool ready;    /* for locks */
	bool calm;
	bool reads;
};

/* --- processes --- */

static void on_opened(void *ctx, uint64_t session)
{
	struct client_process *process = ctx;

	lock_checks_opened(&process->run->checks, session);
}

static void before_session(void *ctx)
{
	const struct client_process *process = ctx;

	lock_mount_reclaim(process->mount);
}

static void on_moved(void *ctx, uint64_t session, uint32_t lost_files)
{
	struct client_process *process = ctx;

	for (uint32_t i = 0; i < PROGRAMS; i++)
		lock_program_move(&process->programs[i], session, lost_files);
}

static void replace(void *ctx);

static void on_crashed(void *ctx)
{
	struct client_process *process = ctx;

	for (uint32_t i = 0; i < PROGRAMS; i++)
		lock_program_resume(&process->programs[i]);
}

/* Time limits are shorter and longer than a session. */
static struct library *new_library(struct client_process *process,
				   bool is_mount)
{
	struct world *world = process->run->world;
	const int64_t life_ns = port_config(world)->storage.session_timeout_ns;
	struct library_options options = {.name = process->name,
					  .keeps_session = is_mount,
					  .keeps_files = is_mount,
					  .opened = on_opened,
					  .ctx = process};

	options.before_session = is_mount ? before_session : NULL;
	options.timeout_ns =
		world_chance(world, 0.6)
			? world_between(world, 100 * NS_PER_MS, NS_PER_SEC)
			: world_between(world, life_ns / 2, 3 * life_ns);
	/* Some wishes are outside the range that a node grants. */
	if (is_mount && world_chance(world, 0.6))
		options.session_ms =
			(uint64_t)world_between(world, 4000, 11000);
	options.stale_ms = world_chance(world, 0.3) ? 60000 : 0;
	options.first_node =
		(uint32_t)world_between(world, 0, world->node_count - 1);
	options.one_node = world_chance(world, 0.3);
	options.busy_chance = world_chance(world, 0.4) ? 0.05 : 0;
	options.full_chance = 0.2;
	options.break_chance = world_chance(world, 0.5) ? 0.05 : 0;
	return library_new(world, &options);
}

static uint32_t draw_home(const struct lock_run *run, bool is_mount)
{
	if (run->is_for_readers && is_mount)
		return run->world->options.seed % 2 == 0 ? 0 : LOCK_RANGE_FILE;
	if (!run->is_apart)
		return (uint32_t)world_between(run->world, 0,
					       is_mount ? LOCK_RANGE_FILE
							: LOCK_WHOLE_FILES - 1);
	if (!is_mount)
		return 1;
	return run->process_count == 1 ? 0 : LOCK_RANGE_FILE;
}

/* All threads of a program with libraftfs are one owner, so only one locks. */
static void start_process(struct lock_run *run, bool is_mount)
{
	static const struct lock_mount_events events = {on_crashed, on_moved,
							replace};
	struct client_process *process = &run->processes[run->process_count++];
	struct world *world = run->world;
	const uint32_t lockers = is_mount ? PROGRAMS - 1 : 1;
	const uint32_t home_file = draw_home(run, is_mount);

	process->run = run;
	snprintf(process->name, sizeof(process->name), "%s%u",
		 is_mount ? "mount" : "app", run->process_count);
	process->library = new_library(process, is_mount);
	if (is_mount)
		process->mount = lock_mount_new(&run->checks, process->library,
						&events, process);
	for (uint32_t i = 0; i < PROGRAMS; i++) {
		process->programs[i] = (struct lock_program){
			.checks = &run->checks,
			.library = process->library,
			.mount = process->mount,
			.only_writes = i >= lockers,
			.owner = i + 1,
			.home_file = home_file,
			.stays_home = run->is_apart,
			.think_ns = world_between(world, 100, 1500) * NS_PER_MS,
		};
		if (i >= lockers)
			process->programs[i].think_ns *= 3;
		else if (run->is_for_readers && is_mount)
			process->programs[i].think_ns /= 4;
		lock_program_start(&process->programs[i]);
	}
}

static void replace(void *ctx)
{
	struct client_process *process = ctx;
	struct lock_run *run = process->run;

	world_trace(run->world, 0, "%s is killed", process->name);
	port_kill(process->library->port);
	process->ended = true;
	for (uint32_t i = 0; i < PROGRAMS; i++)
		lock_checks_dropped(&run->checks, &process->programs[i].claim);
	if (!run->calm && run->process_count < PROCESSES_MAX)
		start_process(run, process->mount != NULL);
}

static void kill_one(void *ctx)
{
	struct lock_run *run = ctx;
	struct world *world = run->world;
	struct client_process *process = &run->processes[world_between(
		world, 0, run->process_count - 1)];

	if (run->calm || run->process_count == PROCESSES_MAX)
		return;
	if (!process->ended && world->faults_on && !run->is_apart)
		replace(process);
	port_after(run->auditor->port, world_exponential(world, KILL_EVERY_NS),
		   kill_one, run);
}

/* Has the process a lock, a request or a doubt on this file? */
static bool knows(const struct client_process *process, uint32_t file)
{
	const struct lock_program *locker = &process->programs[0];

	if (process->mount != NULL)
		return lock_mount_knows(process->mount, file);
	return (locker->busy && locker->claim.file == file) ||
	       process->library->doubts != NULL;
}

static bool is_at_rest(const struct client_process *process)
{
	for (uint32_t i = 0; i < PROGRAMS; i++)
		if (!process->programs[i].stopped)
			return false;
	for (uint32_t file = 0; file < LOCK_FREE_FILE; file++)
		if (knows(process, file))
			return false;
	return true;
}

/* --- the files --- */

static void make_file(void *ctx);

static void start_all(struct lock_run *run)
{
	run->ready = true;
	if (run->calm)
		return;
	for (uint32_t i = 0; i < PROCESSES; i++)
		start_process(run, i % 2 == 0);
	if (world_chance(run->world, 0.25))
		run->runners = lock_runners_start(&run->checks);
	port_after(run->auditor->port,
		   world_exponential(run->world, KILL_EVERY_NS), kill_one, run);
}

static void on_made(void *ctx, struct call *call)
{
	struct lock_run *run = ctx;

	if (call->err == RFS_ERR_OK)
		run->checks.inos[run->made_count++] = call->reply->attr->ino;
	if (call->err != RFS_ERR_OK || run->made_count < LOCK_FILES) {
		port_after(run->auditor->port, RETRY_NS, make_file, run);
		return;
	}
	start_all(run);
}

static void make_file(void *ctx)
{
	struct lock_run *run = ctx;
	const char *name = lock_program_file_names[run->made_count];
	struct call *call =
		library_call(run->auditor, DISTRIBUTED_FS__FILE_OP__OP_CREATE);

	call->mutation = true;
	call->request.ino = RAFTFS_ROOT_INO;
	call->request.name =
		(ProtobufCBinaryData){strlen(name), (uint8_t *)name};
	call->request.mode = 0644;
	library_run(call, on_made, run);
}

static void read_file(void *ctx);

static void on_read(void *ctx, struct call *call)
{
	struct lock_run *run = ctx;

	if (call->err == RFS_ERR_OK)
		lock_checks_content(&run->checks, run->read_count++,
				    &call->reply->data);
	if (run->read_count < LOCK_FILES)
		port_after(run->auditor->port, RETRY_NS, read_file, run);
	else
		library_close(run->auditor);
}

static void read_file(void *ctx)
{
	struct lock_run *run = ctx;
	struct call *call =
		library_call(run->auditor, DISTRIBUTED_FS__FILE_OP__OP_READ);

	call->request.ino = run->checks.inos[run->read_count];
	call->request.length = 2 * LOCK_CHANGES_MAX * sizeof(uint32_t);
	library_run(call, on_read, run);
}

/* --- phases --- */

static void *start(struct world *world)
{
	static const struct library_options auditor = {
		.name = "auditor",
		.spared = true,
		.timeout_ns = 3 * NS_PER_SEC,
	};
	struct lock_run *run = calloc(1, sizeof(*run));

	CHECK(run != NULL);
	run->world = world;
	run->checks.world = world;
	run->checks.stalls = true;
	run->is_apart = world_chance(world, 0.3);
	run->is_for_readers = !run->is_apart && world_chance(world, 0.3);
	run->checks.exclusive_chance = run->is_for_readers ? 0.05 : 0.7;
	run->auditor = library_new(world, &auditor);
	port_after(run->auditor->port, RETRY_NS, make_file, run);
	return run;
}

static void inspect(struct world *world, void *ctx)
{
	struct lock_run *run = ctx;

	(void)world;
	lock_checks_holders(&run->checks);
	if (run->runners != NULL)
		lock_runners_inspect(run->runners);
	for (uint32_t i = 0; i < run->process_count; i++) {
		const struct client_process *process = &run->processes[i];

		for (uint32_t file = 0; file < LOCK_FREE_FILE; file++)
			if (!process->ended && !knows(process, file))
				lock_checks_forgotten(&run->checks,
						      process->library, file);
	}
}

static void stop_all(void *ctx)
{
	struct lock_run *run = ctx;

	run->calm = true;
	run->checks.stalls = false;
	for (uint32_t i = 0; i < run->process_count; i++)
		for (uint32_t j = 0; j < PROGRAMS; j++)
			run->processes[i].programs[j].stopping = true;
}

/* Each new leader restarts the timeouts of sessions. So programs go on, with
 * their own faults, for a while in a cluster that has none. */
static void calm(struct world *world, void *ctx)
{
	struct lock_run *run = ctx;

	if (world->options.scenario == SCENARIO_LOCKS)
		port_after(run->auditor->port, OVERTIME_NS, stop_all, run);
	else
		stop_all(run);
}

/* Sessions stay open until all are at rest: their end would hide leftovers. */
static bool done(struct world *world, void *ctx)
{
	struct lock_run *run = ctx;

	if (run->reads || !run->ready || !run->calm)
		return run->read_count == LOCK_FILES;
	for (uint32_t i = 0; i < run->process_count; i++)
		if (!run->processes[i].ended && !is_at_rest(&run->processes[i]))
			return false;
	if (run->runners != NULL && !lock_runners_rest(run->runners))
		return false;
	inspect(world, run);
	if (run->runners != NULL)
		lock_runners_close(run->runners);
	for (uint32_t i = 0; i < run->process_count; i++) {
		run->processes[i].ended = true;
		library_close(run->processes[i].library);
	}
	run->reads = true;
	port_after(run->auditor->port, NS_PER_SEC, read_file, run);
	return false;
}

static void finish(struct world *world, void *ctx)
{
	const struct lock_run *run = ctx;

	(void)world;
	lock_checks_finish(&run->checks);
}

const struct workload lock_workload = {
	.name = "locks",
	.start = start,
	.calm = calm,
	.done = done,
	.finish = finish,
	.inspect = inspect,
};
