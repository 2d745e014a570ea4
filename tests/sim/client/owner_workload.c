/* Each mount takes the root, and then sets its uid to the mount's number. */
#include "tests/sim/client/owner_workload.h"

#include <stdio.h>
#include <stdlib.h>

#include "client/lib/raftfs.h"
#include "common/check.h"
#include "proto/request_fields.h"
#include "storaged/core/machine.h"
#include "storaged/core/session/profiles.h"
#include "tests/sim/client/library.h"
#include "tests/unit/storaged/memkv.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

#define MOUNTS_MAX     256u
#define TICK_NS	       (200 * NS_PER_MS)
#define OUTAGE_NS      (15 * NS_PER_SEC) /* longer than a session */
#define SHORT_LIMIT_NS NS_PER_MS

/* For each tick or change. */
#define RIVAL_CHANCE   0.03
#define OUTAGE_CHANCE  0.06
#define RELEASE_CHANCE 0.03
#define FENCE_CHANCE   0.02

struct owner_mount {
	struct owner_run *run;
	char name[16];
	struct library *library;
	struct ownership ownership;
	DistributedFs__FileAttr attr;
	enum rfs_err open_err;
	uint64_t noted; /* client/lib/session_note.h */
	bool is_released;
	uint64_t doomed; /* the session that an administrator fences */
};

struct owner_run {
	struct world *world;
	struct library *driver;
	struct owner_mount mounts[MOUNTS_MAX];
	uint32_t mount_count;
	bool is_calm;
	bool has_calm_change;

	struct machine *machine;
	struct kv kv;
	uint64_t index;
	uint64_t token; /* of the last take */
};

/* --- the log --- */

static void judge_change(struct owner_run *run, const struct owner_mount *mount)
{
	if (mount->ownership.token != run->token)
		world_violate(run->world, 0, "old-owner",
			      "%s makes a change after a take-over",
			      mount->name);
	if (mount->is_released)
		world_violate(run->world, 0, "late-write",
			      "%s makes a change after its release",
			      mount->name);
	if (profiles_is_fenced(&run->kv, mount->doomed))
		world_violate(run->world, 0, "fenced-write",
			      "%s makes a change after its fence", mount->name);
	run->has_calm_change = run->is_calm;
}

static void on_applied(void *ctx, const struct machine_entry *entry)
{
	struct owner_run *run = ctx;
	struct machine_effects effects;
	struct machine_result result;

	if (entry->index <= run->index)
		return;
	CHECK(machine_apply(run->machine, &run->kv, entry, &result, &effects) ==
	      RFS_ERR_OK);
	run->index = entry->index;
	if (result.err != RFS_ERR_OK || result.duplicate)
		return;
	if (result.op == COMMAND_SETATTR)
		judge_change(run, &run->mounts[result.attr.uid]);
	if (result.op != COMMAND_OWN)
		return;
	if (result.value == entry->index)
		run->token = result.value;
	world_cover(run->world, result.value == entry->index
					? COVER_OWNER_TAKES
					: COVER_OWNER_CONFIRMS);
}

/* --- the driver, as services/volume/host.c --- */

static void end_session(struct owner_mount *mount);

static void on_ended(void *ctx, struct call *call)
{
	struct owner_mount *mount = ctx;

	if (call->err != RFS_ERR_OK && call->err != RFS_ERR_NO_SESSION) {
		end_session(mount);
		return;
	}
	mount->is_released = true;
	world_cover(mount->run->world, COVER_OWNER_RELEASES);
}

static void end_session(struct owner_mount *mount)
{
	struct call *call = library_call(mount->run->driver, OP(CLOSE_SESSION));

	call->request.session = mount->noted;
	library_run(call, on_ended, mount);
}

static void on_stopped(void *mount)
{
	end_session(mount);
}

static void release(void *ctx)
{
	struct owner_mount *mount = ctx;

	ownership_stop(&mount->ownership, &mount->library->inflight, true, "");
	mount->is_released |= mount->ownership.is_quiet;
	port_after(mount->run->driver->port, NS_PER_SEC, on_stopped, mount);
}

/* --- an administrator, as raftfs sessions end --force --- */

static void on_fenced(void *ctx, struct call *call)
{
	(void)ctx;
	(void)call;
}

static void fence(void *ctx)
{
	const struct owner_mount *mount = ctx;
	struct call *call = library_call(mount->run->driver, OP(FENCE));

	call->request.cookie = mount->doomed;
	library_run(call, on_fenced, NULL);
}

/* --- mounts --- */

static void change(void *ctx);

static void on_changed(void *ctx, struct call *call)
{
	struct owner_mount *mount = ctx;
	const struct owner_run *run = mount->run;

	if (call->err != RFS_ERR_NOT_OWNER) {
		port_after(mount->library->port, TICK_NS, change, mount);
		return;
	}
	port_kill(mount->library->port);
	if (mount->ownership.reason[0] == '\0')
		return;
	world_cover(run->world, COVER_OWNER_STOPS);
	if (mount->ownership.token == run->token)
		world_violate(run->world, 0, "false-stop",
			      "%s stops without a take-over", mount->name);
}

/* A release finds the change in flight, timed out, or answered. */
static void add_faults(struct owner_mount *mount, struct call *call)
{
	struct world *world = mount->run->world;
	struct port *port = mount->library->port;

	if (world_chance(world, OUTAGE_CHANCE))
		port_cut_off(port, OUTAGE_NS);
	if (mount->doomed == 0 && world_chance(world, FENCE_CHANCE)) {
		mount->doomed = mount->library->inflight.session.id;
		port_after(mount->run->driver->port, 0, fence, mount);
	}
	if (!world_chance(world, RELEASE_CHANCE))
		return;
	if (world_chance(world, 0.5))
		call->deadline_ns = port_raw_ns(port) + SHORT_LIMIT_NS;
	port_after(port,
		   world_chance(world, 0.7) ? 2 * SHORT_LIMIT_NS : TICK_NS,
		   release, mount);
}

static void change(void *ctx)
{
	struct owner_mount *mount = ctx;

	if (mount->run->has_calm_change)
		return;
	struct call *call = library_call(mount->library, OP(SETATTR));

	call->mutation = true;
	call->request.ino = RAFTFS_ROOT_INO;
	call->request.attr = &mount->attr;
	call->request.attr_mask = COMMAND_SET_UID;
	if (mount->run->world->faults_on)
		add_faults(mount, call);
	library_run(call, on_changed, mount);
}

static void on_taken(void *ctx, struct call *call)
{
	struct owner_mount *mount = ctx;

	if (ownership_answered(&mount->ownership, &mount->library->inflight,
			       call))
		change(mount);
	else
		library_close(mount->library);
}

static void take(void *ctx)
{
	struct owner_mount *mount = ctx;

	if (mount->open_err != RFS_ERR_OK) {
		library_close(mount->library);
		return;
	}
	struct call *call = library_call(mount->library, OP(NONE));

	ownership_ask(&mount->ownership, call, RAFTFS_ROOT_INO, mount->noted,
		      mount->name);
	library_run(call, on_taken, mount);
}

static void note_session(void *ctx, uint64_t session)
{
	struct owner_mount *mount = ctx;

	mount->noted = session;
}

static void start_mount(struct owner_run *run)
{
	const uint32_t number = run->mount_count++;
	struct owner_mount *mount = &run->mounts[number];
	const struct library_options options = {
		.name = mount->name,
		.timeout_ns = (number % 2 ? 2 : 20) * NS_PER_SEC,
		.session_ms = REQUEST_SESSION_MIN_MS,
		.first_node = number % run->world->node_count,
		.break_chance = 0.01,
		.ownership = &mount->ownership,
		.opened = note_session,
		.ctx = mount,
	};

	snprintf(mount->name, sizeof(mount->name), "mount%u", number);
	distributed_fs__file_attr__init(&mount->attr);
	mount->attr.uid = number;
	mount->run = run;
	mount->library = library_new(run->world, &options);
	library_open(mount->library,
		     port_raw_ns(mount->library->port) + options.timeout_ns,
		     &mount->open_err, take, mount);
}

/* Half of the mounts are left for the time after the faults. */
static void tick(void *ctx)
{
	struct owner_run *run = ctx;

	if (run->has_calm_change)
		return;
	if (run->mount_count < (run->is_calm ? MOUNTS_MAX : MOUNTS_MAX / 2) &&
	    world_chance(run->world, RIVAL_CHANCE))
		start_mount(run);
	port_after(run->driver->port, TICK_NS, tick, run);
}

/* --- phases --- */

static void *start(struct world *world)
{
	static const struct library_options options = {
		.name = "driver",
		.spared = true,
		.timeout_ns = RAFTFS_TIMEOUT_NS};
	struct owner_run *run = calloc(1, sizeof(*run));

	CHECK(run != NULL);
	run->world = world;
	run->driver = library_new(world, &options);
	memkv_begin(memkv_new_plain(), &run->kv);
	CHECK(machine_new(&run->machine) == RFS_ERR_OK);
	port_node_on_apply(world, on_applied, run);
	port_after(run->driver->port, 0, tick, run);
	return run;
}

static void calm(struct world *world, void *ctx)
{
	struct owner_run *run = ctx;

	(void)world;
	run->is_calm = true;
}

static bool done(struct world *world, void *ctx)
{
	const struct owner_run *run = ctx;

	(void)world;
	for (uint32_t i = 0; run->has_calm_change && i < run->mount_count; i++)
		library_close(run->mounts[i].library);
	return run->has_calm_change;
}

const struct workload owner_workload = {
	.name = "owners",
	.start = start,
	.calm = calm,
	.done = done,
};
