/* Simulated programs that use locks, step by step. */
#include "tests/sim/client/lock_program.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/raftfs.h"
#include "common/check.h"

#define STEP_NS (30 * NS_PER_MS)

/* The processes of a program on a mount, and one that has no part in it. */
enum { HOLDER = 1, CHILD, STRANGER };

const char *const lock_program_file_names[LOCK_FILES] = {
	"locked-0", "locked-1", "locked-ranges", "locked-never", "guarded"};

static void begin_work(void *ctx);
static void next_step(void *ctx);

static struct world *world_of(const struct lock_program *program)
{
	return program->checks->world;
}

static uint64_t ino_of(const struct lock_program *program)
{
	return program->checks->inos[program->claim.file];
}

static void later(struct lock_program *program, int64_t mean_ns,
		  void (*call)(void *ctx))
{
	const int64_t after_ns = world_exponential(world_of(program), mean_ns);

	port_after(program->library->port, after_ns, call, program);
}

static void end_work(struct lock_program *program)
{
	program->busy = false;
	program->must_release = false;
	later(program, program->think_ns, begin_work);
}

/* The scenario's faults rarely meet the moments that matter. */
static void maybe_stall(struct lock_program *program, double chance)
{
	static void (*const stalls[])(struct port *, int64_t) = {
		port_freeze, port_suspend, port_cut_off};
	struct world *world = world_of(program);
	const int64_t life_ns = port_config(world)->storage.session_timeout_ns;

	if (!program->checks->stalls || !world_chance(world, chance))
		return;
	const int64_t kind = world_between(world, 0, 2);

	program->steps_left += 8; /* after the loss of its lock */
	stalls[kind](program->library->port,
		     world_between(world, life_ns / 2, 2 * life_ns));
}

/* --- taking and releasing --- */

static struct lock draw_lock(const struct lock_program *program)
{
	struct world *world = world_of(program);
	struct lock lock = {.owner = program->owner,
			    .last = LOCKTABLE_END,
			    .kind = LOCK_FILE};

	lock.exclusive = world_chance(world, program->checks->exclusive_chance);
	if (program->claim.file != LOCK_RANGE_FILE)
		return lock;
	lock.kind = LOCK_RANGE;
	lock.first = (uint64_t)world_between(world, 0, LOCK_BYTES - 1);
	lock.last = (uint64_t)world_between(world, (int64_t)lock.first,
					    LOCK_BYTES - 1);
	return lock;
}

static bool guards(const struct lock_program *program)
{
	return program->mount != NULL && program->claim.file == 0;
}

/* The program opens the guarded file anew under each lock. */
static void open_guarded(struct lock_program *program, uint64_t session)
{
	if (program->holders == NULL)
		program->holders = calloc(1, sizeof(*program->holders));
	CHECK(program->holders != NULL);
	if (program->holder != NULL)
		holders_release(program->holders, program->holder);
	program->holder = holders_add(program->holders, session, HOLDER, 0);
	program->handle++;
}

static void taken(struct lock_program *program, enum rfs_err err,
		  uint64_t session)
{
	const struct lock *lock = &program->wanted;

	world_trace(world_of(program), 0,
		    "%s/%" PRIu64 ": %s lock of %" PRIu64 " from %" PRIu64
		    ": %s",
		    program->library->options.name, program->owner,
		    lock->exclusive ? "exclusive" : "shared", ino_of(program),
		    lock->first, rfs_err_name(err));
	/* A mount refuses with IO while locks of the file are lost. */
	if (err == RFS_ERR_INVALID || err == RFS_ERR_NOTSUP ||
	    (err == RFS_ERR_IO && program->mount == NULL))
		world_violate(world_of(program), 0, "outcome",
			      "a lock is refused with %s", rfs_err_name(err));
	if (err == RFS_ERR_IO && program->mount != NULL)
		lock_mount_fenced(program->mount);
	if (err == RFS_ERR_OK && session == program->ended_session)
		world_violate(world_of(program), 0, "two holders",
			      "%s grants a lock in session %" PRIu64
			      ", which had ended before the request",
			      program->library->options.name, session);
	if (err == RFS_ERR_OK) {
		program->must_release = true;
		if (guards(program) && lock->exclusive)
			open_guarded(program, session);
		lock_checks_granted(program->checks, &program->claim, lock,
				    session);
		maybe_stall(program, lock->exclusive ? 0.06 : 0.01);
	}
	later(program, STEP_NS, next_step);
}

static void on_locked(void *ctx)
{
	struct lock_program *program = ctx;

	taken(program, program->applock.err, program->applock.session);
}

static void on_mount_locked(void *ctx, const struct lockfile_request *request,
			    uint64_t session)
{
	struct lock_program *program = ctx;

	port_cancel(program->library->port, program->alarm);
	taken(program, request != NULL ? request->err : RFS_ERR_LOCKED,
	      session);
}

static void on_alarm(void *ctx)
{
	struct lock_program *program = ctx;

	lock_mount_signal(program->mount, program->request);
}

static void
ask_mount(struct lock_program *program, enum lockfile_op op, bool blocks,
	  void (*answer)(void *ctx, const struct lockfile_request *request,
			 uint64_t session))
{
	const struct lock_mount_request asked = {
		.base = {.op = op,
			 .lock = program->wanted,
			 .blocks = blocks,
			 .has_ranges = program->must_release &&
				       program->wanted.kind == LOCK_RANGE},
		.file = program->claim.file,
		.answer = answer,
		.ctx = program,
	};

	program->request = lock_mount_ask(program->mount, &asked);
}

/* Not at all, for a while, or for ever. A program that has ranges sets a limit,
 * because, as on Linux, not every deadlock is found. */
static int64_t draw_wait_ns(const struct lock_program *program)
{
	struct world *world = world_of(program);
	const int64_t kind = world_between(world, 0, 3);

	if (kind == 0)
		return 0;
	if (kind == 1 &&
	    !(program->must_release && program->wanted.kind == LOCK_RANGE))
		return INT64_MAX;
	return 1 + world_exponential(world, kind == 2 ? STEP_NS : NS_PER_SEC);
}

static void take(struct lock_program *program)
{
	program->wanted = draw_lock(program);
	const int64_t wait_ns = draw_wait_ns(program);
	const bool may_yield = program->wanted.kind == LOCK_FILE &&
			       (program->mount != NULL || wait_ns > 0);

	program->ended_session =
		lock_checks_ended_session(program->checks, program->library);
	lock_checks_asks(program->checks, &program->claim, &program->wanted,
			 may_yield);
	if (program->mount == NULL) {
		program->applock =
			(struct applock){.ino = ino_of(program),
					 .exclusive = program->wanted.exclusive,
					 .wait_ns = wait_ns};
		library_applock(program->library, &program->applock, on_locked,
				program);
	} else {
		ask_mount(program, LOCKFILE_TAKE, wait_ns > 0, on_mount_locked);
	}
	if (program->mount != NULL && wait_ns > 0 && wait_ns != INT64_MAX)
		program->alarm = port_after(program->library->port, wait_ns,
					    on_alarm, program);
	maybe_stall(program, 0.015);
}

static void on_unlocked(void *ctx)
{
	end_work(ctx);
}

static void on_mount_unlocked(void *ctx, const struct lockfile_request *request,
			      uint64_t session)
{
	struct lock_program *program = ctx;

	(void)session;
	CHECK(request != NULL && request->err == RFS_ERR_OK);
	if (program->has_deferred &&
	    !program->checks->changes[program->deferred].reported)
		world_violate(world_of(program), 0, "unlock-early",
			      "%s releases a lock before it has sent change %u",
			      program->library->options.name,
			      program->deferred);
	maybe_stall(program,
		    lock_mount_has_dirty(program->mount, program->claim.file)
			    ? 0.15
			    : 0.01);
	end_work(program);
}

static void release(struct lock_program *program)
{
	lock_checks_dropped(program->checks, &program->claim);
	if (program->holder != NULL)
		holders_release(program->holders, program->holder);
	program->holder = NULL;
	if (program->mount != NULL) {
		program->wanted.first = 0;
		program->wanted.last = LOCKTABLE_END;
		ask_mount(program, LOCKFILE_RELEASE, false, on_mount_unlocked);
		return;
	}
	program->applock =
		(struct applock){.ino = ino_of(program), .unlocks = true};
	library_applock(program->library, &program->applock, on_unlocked,
			program);
}

/* --- testing --- */

static void on_tested(void *ctx, const struct lockfile_request *request,
		      uint64_t session)
{
	struct lock_program *program = ctx;

	(void)session;
	if (request->err == RFS_ERR_OK && !request->found &&
	    program->in_way != 0 &&
	    program->in_way == lock_checks_in_way(program->checks,
						  &program->claim,
						  &program->wanted))
		world_violate(world_of(program), 0, "lock test",
			      "%s finds no lock on inode %" PRIu64,
			      program->library->options.name, ino_of(program));
	later(program, STEP_NS, next_step);
}

static void test(struct lock_program *program)
{
	program->wanted = draw_lock(program);
	program->in_way = lock_checks_in_way(program->checks, &program->claim,
					     &program->wanted);
	ask_mount(program, LOCKFILE_TEST, false, on_tested);
}

/* --- changing --- */

static void on_changed(void *ctx, struct call *call)
{
	struct lock_program *program = ctx;

	program->is_writing = false;
	if (program->mount != NULL && strcmp(call->reason, FENCES_REASON) == 0)
		lock_mount_fenced(program->mount);
	lock_checks_reported(program->checks, program->change, call);
	later(program, STEP_NS, next_step);
}

/* To its own name: the file stays as it is, but the fence of a name decides. */
static struct call *rename_call(const struct lock_program *program)
{
	const char *name = lock_program_file_names[program->claim.file];
	struct call *call = library_call(program->library,
					 DISTRIBUTED_FS__FILE_OP__OP_RENAME);

	call->mutation = true;
	call->request.ino = RAFTFS_ROOT_INO;
	call->request.name =
		(ProtobufCBinaryData){strlen(name), (uint8_t *)name};
	call->request.target_ino = RAFTFS_ROOT_INO;
	call->request.target_name = call->request.name;
	return call;
}

static struct call *append_call(struct lock_program *program)
{
	struct call *call = lock_checks_append(
		program->checks, program->library, &program->change, 1);

	call->saved = &program->receipt;
	call->fence = program->fence;
	return call;
}

static void append(struct lock_program *program, uint64_t fence)
{
	program->is_writing = true;
	program->fence = fence;
	saved_call_reset(&program->receipt);
	library_run(append_call(program), on_changed, program);
}

static void change_file(struct lock_program *program, uint32_t byte)
{
	struct lock_checks *checks = program->checks;
	const bool is_mapped = program->mount != NULL && !program->only_writes;
	const struct lock_change change = {
		.file = program->claim.file,
		.byte = byte,
		.grant = program->claim.grant[byte],
		.appends = is_mapped || program->only_writes ||
			   world_chance(checks->world, 0.6),
	};

	program->change = lock_checks_change(checks, &change);
	if (is_mapped) {
		lock_mount_write(program->mount, program->change);
		later(program, STEP_NS, next_step);
		return;
	}
	if (change.appends)
		append(program, 0);
	else
		library_run(rename_call(program), on_changed, program);
}

static bool works_for(int32_t process, const struct holder *holder)
{
	return process == CHILD && holder->process == HOLDER;
}

static bool is_file_server(int32_t process)
{
	(void)process;
	return false;
}

static const struct holders_kin kin = {works_for, is_file_server};

/* The holder or its child makes the change: through the description from the
 * time of the grant, through one that it opens now, or by a name. */
static uint64_t draw_fence(struct lock_program *program)
{
	struct world *world = world_of(program);
	const int32_t process = world_chance(world, 0.5) ? HOLDER : CHILD;
	const uint64_t handles[] = {program->handle, program->handle + 1, 0};
	const uint64_t handle = handles[world_between(world, 0, 2)];
	const struct holders_change by_stranger = {.process = STRANGER};

	if (holders_fence(program->holders, &kin, &by_stranger) != 0)
		world_violate(world, 0, "needless-loss",
			      "%s fences a process without a lock",
			      program->library->options.name);
	return holders_fence(
		program->holders, &kin,
		&(struct holders_change){.process = process,
					 .handle = handle,
					 .opener = process,
					 .is_repeatable = handle == 0});
}

static void change_guarded(struct lock_program *program)
{
	const struct lock_change change = {.file = LOCK_GUARDED_FILE,
					   .grant = program->claim.grant[0],
					   .appends = true};
	const uint64_t fence = draw_fence(program);

	if (fence == HOLDERS_STOPPED || fence == HOLDERS_STALE) {
		later(program, STEP_NS, next_step);
		return;
	}
	program->change = lock_checks_change(program->checks, &change);
	if (!lock_mount_defer(program->mount, program->change, fence)) {
		append(program, fence);
		return;
	}
	program->has_deferred = true;
	program->deferred = program->change;
	maybe_stall(program, 0.06);
	later(program, STEP_NS, next_step);
}

/* --- the course of a program --- */

static void next_step(void *ctx)
{
	struct lock_program *program = ctx;
	struct world *world = world_of(program);

	if (!program->must_release) {
		end_work(program);
		return;
	}
	if (program->steps_left-- == 0) {
		release(program);
		return;
	}
	const uint32_t byte = program->claim.file == LOCK_RANGE_FILE &&
			      world_chance(world, 0.5);

	/* A real mount sends everything before a lock becomes shared. */
	if (world_chance(world, 0.2) &&
	    (program->mount == NULL || !lock_mount_has_unsent(program->mount)))
		take(program);
	else if (program->claim.grant[byte] != 0 && guards(program) &&
		 world_chance(world, 0.5))
		change_guarded(program);
	else if (program->claim.grant[byte] != 0)
		change_file(program, byte);
	else
		later(program, 5 * STEP_NS, next_step);
}

static uint32_t draw_file(const struct lock_program *program)
{
	if (program->only_writes)
		return LOCK_FREE_FILE;
	if (program->stays_home || world_chance(world_of(program), 0.8))
		return program->home_file;
	return (uint32_t)world_between(world_of(program), 0,
				       program->mount != NULL
					       ? LOCK_RANGE_FILE
					       : LOCK_WHOLE_FILES - 1);
}

static void begin_work(void *ctx)
{
	struct lock_program *program = ctx;
	struct world *world = world_of(program);

	program->stopped = program->stopping;
	if (program->stopped)
		return;
	program->busy = true;
	program->claim.file = draw_file(program);
	program->steps_left = (uint32_t)world_between(world, 1, 4);
	if (program->only_writes) {
		change_file(program, 0);
		maybe_stall(program, 0.015);
	} else if (program->mount != NULL && world_chance(world, 0.15)) {
		test(program);
	} else {
		take(program);
	}
}

void lock_program_start(struct lock_program *program)
{
	program->claim.library = program->library;
	DL_APPEND(program->checks->claims, &program->claim);
	later(program, program->think_ns, begin_work);
}

void lock_program_move(struct lock_program *program, uint64_t session,
		       uint32_t lost_files)
{
	if (program->holder == NULL)
		return;
	if (lost_files & 1)
		holders_lose(program->holder, program->handle);
	holders_move(program->holders, session);
}

void lock_program_resume(struct lock_program *program)
{
	lock_checks_survived(program->checks, &program->claim);
	if (program->is_writing)
		library_repeat(append_call(program), on_changed, program);
}
