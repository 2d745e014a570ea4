/* The mounts of a run and their programs, from the first file to the final
 * reading. */
#include "tests/sim/client/cache_workload.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/raftfs.h"
#include "common/check.h"
#include "tests/sim/client/cache_mount.h"
#include "tests/sim/client/cache_queue.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cuts.h"

#define MOUNTS	      3u /* at a time */
#define ALL_FILES     (CACHE_FILES + CACHE_HISTORY_FILES)
#define TICK_NS	      (100 * NS_PER_MS)
#define KILL_CHANCE   0.008 /* at each tick */
#define FOLLOW_CHANCE 0.3
#define DEAF_NS	      (20 * NS_PER_MS)
#define OVERTIME_NS   (10 * NS_PER_SEC)
#define SLOW_PPB      (-CLOCKS_ODD_PPB)

/* A mount and its one program. */
struct cache_process {
	struct cache_run *run;
	char name[16];
	struct cache_mount *mount;
	uint32_t home;		  /* the file that it uses most */
	uint32_t file;		  /* of its present step */
	uint64_t timer;		  /* 0: a step is under way */
	uint32_t last_step_count; /* it syncs and reads each file at the end */
};

struct cache_run {
	struct world *world;
	struct cache_group group;
	struct library *founder; /* makes the files, and has the timers */
	char file_name[16];
	uint32_t file_count, attempt_count;
	double stray_chance;
	struct cache_process processes[CACHE_MOUNTS_MAX];
	uint32_t process_count;
	uint64_t holders[CACHE_FILES]; /* after the last entry */
	struct cache_process *followers[CACHE_FILES];
	bool has_auditor;
	struct cache_history history;
	struct cache_queue *queues[CACHE_HISTORY_FILES];
};

/* --- programs --- */

static void take_step(void *ctx);

static void think(void *ctx, enum rfs_err err)
{
	struct cache_process *process = ctx;

	(void)err;
	process->timer =
		port_after(process->mount->library->port,
			   world_exponential(process->run->world, TICK_NS),
			   take_step, process);
}

static void follow(void *ctx)
{
	struct cache_process *process = ctx;

	cache_mount_read(process->mount, process->file, think, process);
}

/* The file's follower reads as soon as another program has read back. */
static void on_read(void *ctx, enum rfs_err err)
{
	struct cache_process *process = ctx;
	struct cache_process **slot = &process->run->followers[process->file];
	struct cache_process *other = *slot;

	if (err == RFS_ERR_OK && process->mount->read.is_overlaid &&
	    other != NULL && other->timer != 0 && !other->mount->is_dead) {
		struct port *port = other->mount->library->port;

		*slot = NULL;
		port_cancel(port, other->timer);
		other->timer = 0;
		other->file = process->file;
		port_after(port, 0, follow, other);
	}
	think(process, err);
}

static void on_last_step(void *ctx, enum rfs_err err)
{
	struct cache_process *process = ctx;

	process->last_step_count += err == RFS_ERR_OK;
	think(process, err);
}

static bool has_ended(const struct cache_process *process)
{
	return process->mount->is_dead ||
	       process->last_step_count == 2 * CACHE_FILES;
}

static void take_last_step(struct cache_process *process)
{
	const uint32_t step = process->last_step_count;

	if (step < CACHE_FILES)
		cache_mount_sync(process->mount, step, on_last_step, process);
	else if (!has_ended(process))
		cache_mount_read(process->mount, step - CACHE_FILES,
				 on_last_step, process);
}

static void write_some(struct cache_process *process)
{
	struct world *world = process->run->world;

	for (int64_t left = world_between(world, 1, 3); left > 0; left--) {
		const int64_t count = world_between(world, 1, 3);
		const int64_t first =
			world_between(world, 0, CACHE_STRIPE_CELLS - count);

		cache_mount_write(process->mount, process->file,
				  (uint32_t)first, (uint32_t)count);
	}
}

static void take_step(void *ctx)
{
	struct cache_process *process = ctx;
	const struct cache_run *run = process->run;
	struct world *world = run->world;

	process->timer = 0;
	if (!run->group.stalls) {
		take_last_step(process);
		return;
	}
	process->file =
		world_chance(world, run->stray_chance)
			? (uint32_t)world_between(world, 0, CACHE_FILES - 1)
			: process->home;
	if (world_chance(world, 0.6))
		write_some(process);
	if (world_chance(world, 0.08))
		cache_mount_sync(process->mount, process->file, think, process);
	else
		cache_mount_read(process->mount, process->file, on_read,
				 process);
}

/* --- mounts --- */

/* With the short time limit, takes and returns end with an unknown outcome. */
static void start_process(struct cache_run *run)
{
	static const int64_t timeouts_ms[] = {300, 2000, 10000, 10000};
	const uint32_t stripe = run->process_count++;
	struct cache_process *process = &run->processes[stripe];
	struct world *world = run->world;
	struct library_options options = {
		.name = process->name, .keeps_session = true, .one_node = true};

	CHECK(stripe < CACHE_MOUNTS_MAX);
	options.timeout_ns =
		timeouts_ms[world_between(world, 0, 3)] * NS_PER_MS;
	options.first_node = stripe % world->node_count;
	options.busy_chance = world_chance(world, 0.3) ? 0.05 : 0;
	options.break_chance = world_chance(world, 0.3) ? 0.005 : 0;
	snprintf(process->name, sizeof(process->name), "mount%u", stripe);
	struct library *library = library_new(world, &options);

	if (world_chance(world, 0.5))
		port_set_rate(library->port, SLOW_PPB);
	process->run = run;
	process->home = stripe % CACHE_FILES;
	process->mount = cache_mount_new(&run->group, library, stripe);
	think(process, RFS_ERR_OK);
}

/* Kills and replaces mounts. The last stripe is left for the auditor. */
static void tend_mounts(void *ctx)
{
	struct cache_run *run = ctx;
	uint32_t living_count = 0;

	if (!run->group.stalls || run->process_count == CACHE_MOUNTS_MAX - 1)
		return;
	for (uint32_t i = 0; i < run->process_count; i++) {
		struct cache_mount *mount = run->processes[i].mount;

		if (!mount->is_dead &&
		    world_chance(run->world, KILL_CHANCE / MOUNTS)) {
			world_cover(run->world, COVER_CACHE_KILLED);
			cache_mount_kill(mount);
		}
		living_count += !mount->is_dead;
	}
	if (living_count < MOUNTS)
		start_process(run);
	port_after(run->founder->port, TICK_NS, tend_mounts, run);
}

/* A delegation has just been committed. The follower's node may have received
 * that entry, but does not learn of its commit for a while. */
static void choose_follower(struct cache_run *run, uint32_t file)
{
	for (uint32_t i = 0; i < run->process_count; i++) {
		struct cache_process *process = &run->processes[i];
		const struct library *library = process->mount->library;

		if (process->mount->is_dead || process->home == file ||
		    library->inflight.session.id == run->holders[file])
			continue;
		run->followers[file] = process;
		cuts_one(run->world, library->options.first_node, true, false,
			 DEAF_NS);
		return;
	}
}

static void on_entry(void *ctx, const struct machine_result *result)
{
	struct cache_run *run = ctx;

	cache_history_applied(&run->history, result);
	for (uint32_t i = 0; i < run->process_count; i++)
		cache_mount_check(run->processes[i].mount);
	for (uint32_t i = 0; i < CACHE_FILES; i++) {
		if (run->holders[i] == run->group.truth.files[i].holder)
			continue;
		run->holders[i] = run->group.truth.files[i].holder;
		run->followers[i] = NULL;
		if (run->holders[i] != 0 && run->world->faults_on &&
		    world_chance(run->world, FOLLOW_CHANCE))
			choose_follower(run, i);
	}
}

/* --- the beginning --- */

static void make_file(void *ctx);

static void start_mounts(void *ctx)
{
	struct cache_run *run = ctx;

	for (uint32_t i = 0; i < CACHE_HISTORY_FILES; i++)
		run->queues[i] = cache_queue_new(&run->history, i);
	tend_mounts(run);
}

static uint64_t *ino_of(struct cache_run *run, uint32_t file)
{
	return file < CACHE_FILES ? &run->group.truth.files[file].ino
				  : &run->history.inos[file - CACHE_FILES];
}

static void on_file(void *ctx, struct call *call)
{
	struct cache_run *run = ctx;

	if (call->err == RFS_ERR_OK)
		*ino_of(run, run->file_count++) = call->reply->attr->ino;
	port_after(run->founder->port, call->err == RFS_ERR_OK ? 0 : TICK_NS,
		   run->file_count < ALL_FILES ? make_file : start_mounts, run);
}

/* Each attempt has a name of its own, because one may end without an answer. */
static void make_file(void *ctx)
{
	struct cache_run *run = ctx;
	struct call *call =
		library_call(run->founder, DISTRIBUTED_FS__FILE_OP__OP_CREATE);

	snprintf(run->file_name, sizeof(run->file_name), "f%u",
		 run->attempt_count++);
	call->mutation = true;
	call->request.ino = RAFTFS_ROOT_INO;
	call->request.name = (ProtobufCBinaryData){strlen(run->file_name),
						   (uint8_t *)run->file_name};
	call->request.mode = 0644;
	library_run(call, on_file, run);
}

static void *start(struct world *world)
{
	static const double stray_chances[] = {0.03, 0.1, 0.3};
	static const struct library_options options = {
		.name = "founder",
		.spared = true,
		.timeout_ns = RAFTFS_TIMEOUT_NS};
	struct cache_run *run = calloc(1, sizeof(*run));

	CHECK(run != NULL);
	run->world = world;
	run->founder = library_new(world, &options);
	run->stray_chance = stray_chances[world_between(world, 0, 2)];
	run->group.stalls = true;
	run->group.truth.applied = on_entry;
	run->group.truth.ctx = run;
	run->history.truth = &run->group.truth;
	cache_truth_start(&run->group.truth, world);
	port_after(run->founder->port, 0, make_file, run);
	return run;
}

/* --- the end --- */

static void stop_programs(void *ctx)
{
	struct cache_run *run = ctx;

	run->group.stalls = false;
	run->history.is_closed = true;
}

/* Mounts go on, with their own faults, for a while in a cluster that has none.
 */
static void calm(struct world *world, void *ctx)
{
	struct cache_run *run = ctx;

	(void)world;
	port_after(run->founder->port, OVERTIME_NS, stop_programs, run);
}

/* When all have synced, they die, and a new mount reads the files. */
static bool done(struct world *world, void *ctx)
{
	struct cache_run *run = ctx;

	(void)world;
	if (run->group.stalls || run->queues[0] == NULL)
		return false;
	for (uint32_t i = 0; i < CACHE_HISTORY_FILES; i++)
		if (!cache_queue_unmount(run->queues[i]))
			return false;
	for (uint32_t i = 0; i < run->process_count; i++)
		if (!has_ended(&run->processes[i]))
			return false;
	for (uint32_t i = 0; i < run->process_count; i++)
		cache_mount_kill(run->processes[i].mount);
	if (run->has_auditor)
		return true;
	run->has_auditor = true;
	start_process(run);
	return false;
}

static void finish(struct world *world, void *ctx)
{
	const struct cache_run *run = ctx;

	for (uint32_t i = 0; i < CACHE_FILES; i++)
		if (run->group.truth.files[i].holder != 0)
			world_violate(world, 0, "hold-left",
				      "file %u has a delegation at the end", i);
}

const struct workload cache_workload = {
	.name = "cache",
	.start = start,
	.calm = calm,
	.done = done,
	.finish = finish,
};
