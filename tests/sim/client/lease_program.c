/* The kernel's walk of a path, step by step. */
#include "tests/sim/client/lease_program.h"

#include <sys/stat.h>

#include "storaged/core/op_table.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

#define HOME_CHANCE 0.7
/* After ten seconds without a look, a mount returns its lease. */
#define PAUSE_EVERY_NS (40 * NS_PER_SEC)
#define PAUSE_NS       (12 * NS_PER_SEC)

static void begin_stat(void *ctx);

static struct world *world_of(const struct lease_program *program)
{
	return program->mount->world;
}

static void think(struct lease_program *program)
{
	struct lease_mount *mount = program->mount;
	const int64_t pause_ns =
		mount->pause_until_ns - world_of(program)->now_ns;
	const int64_t think_ns =
		world_exponential(mount->world, program->think_ns);

	if (world_chance(mount->world,
			 (double)think_ns / (double)PAUSE_EVERY_NS / 3))
		mount->pause_until_ns = mount->world->now_ns + PAUSE_NS;
	if (!mount->is_dead)
		port_after(mount->group->port,
			   think_ns + (pause_ns > 0 ? pause_ns : 0), begin_stat,
			   program);
}

static void ask(struct lease_program *program, uint32_t place, uint64_t ino,
		void (*done)(void *ctx))
{
	program->request = (struct lease_request){
		.read = {.mount = program->mount, .place = place, .ino = ino},
		.thread = program->thread,
		.done = done,
		.ctx = program,
	};
	lease_lend_look(&program->request);
}

/* The answer is in program->request.read, as after a request. */
static void get_attr(struct lease_program *program, uint64_t ino,
		     void (*done)(void *ctx))
{
	const struct lease_attr *attr =
		lease_kernel_attr(&program->mount->kernel, ino);

	if (attr == NULL) {
		ask(program, LEASE_NO_PLACE, ino, done);
		return;
	}
	world_cover(world_of(program), COVER_LENT_ATTRS);
	program->request.read = (struct lease_read){.attr = *attr};
	done(program);
}

static void get_dir(struct lease_program *program, uint32_t place,
		    void (*done)(void *ctx))
{
	get_attr(program, lease_mount_place(program->mount, place).dir, done);
}

static uint32_t draw_place(const struct lease_program *program)
{
	struct world *world = world_of(program);

	if (!world_chance(world, HOME_CHANCE))
		return (uint32_t)world_between(world, 0, LEASE_PLACES - 1);
	return program->home * LEASE_NAMES +
	       (uint32_t)world_between(world, 0, LEASE_NAMES - 1);
}

/* --- changes --- */

/* False: another thread has one of the locks. */
static bool set_locks(struct lease_program *program, bool locks)
{
	const uint32_t *places = program->command.places;
	bool *is_locked = program->mount->kernel.is_locked;

	for (size_t i = 0; i < 2 && places[i] != LEASE_NO_PLACE; i++)
		if (locks && is_locked[places[i] / LEASE_NAMES])
			return false;
	for (size_t i = 0; i < 2 && places[i] != LEASE_NO_PLACE; i++)
		is_locked[places[i] / LEASE_NAMES] = locks;
	return true;
}

static void on_changed(void *ctx, enum rfs_err err)
{
	struct lease_program *program = ctx;

	(void)err;
	(void)set_locks(program, false);
	lease_lend_wake(program->mount);
	think(program);
}

static void send_change(void *ctx)
{
	struct lease_program *program = ctx;

	lease_own_change(program->mount, &program->command, program->thread,
			 on_changed, program);
}

static DistributedFs__FileOp draw_op(const struct lease_program *program)
{
	static const DistributedFs__FileOp absent[8] = {
		OP(CREATE), OP(CREATE), OP(CREATE), OP(CREATE),
		OP(LINK),   OP(LINK),	OP(MKDIR),  OP(SYMLINK)};
	static const DistributedFs__FileOp present[12] = {
		OP(UNLINK), OP(UNLINK),	  OP(UNLINK),	 OP(RENAME),
		OP(RENAME), OP(RENAME),	  OP(RENAME),	 OP(SETATTR),
		OP(WRITE),  OP(SETXATTR), OP(FALLOCATE), OP(COPY)};
	struct world *world = world_of(program);

	if (program->found.ino == 0)
		return absent[world_between(world, 0, 7)];
	const DistributedFs__FileOp op = present[world_between(
		world, 0, S_ISREG(program->found.mode) ? 11 : 7)];

	return op == OP(UNLINK) && S_ISDIR(program->found.mode) ? OP(RMDIR)
								: op;
}

/* False: the change makes no sense. */
static bool draw_command(struct lease_program *program)
{
	struct lease_command *command = &program->command;
	const DistributedFs__FileOp op = draw_op(program);

	*command = (struct lease_command){
		.op = op, .places = {LEASE_NO_PLACE, LEASE_NO_PLACE}};
	if (op_class((enum command_op)op) == OP_CLASS_NAME)
		command->places[0] = program->place;
	else
		command->ino = program->found.ino;
	if (op == OP(RENAME)) {
		command->places[1] = draw_place(program);
		command->exchanges = world_chance(world_of(program), 0.3);
	}
	if (op == OP(LINK))
		command->ino = program->file;
	if (op == OP(COPY))
		command->source = program->file;
	return command->places[1] != program->place &&
	       (program->file != 0 || (op != OP(LINK) && op != OP(COPY)));
}

/* The kernel checks permissions under the directory's lock (K11). */
static void begin_change(void *ctx)
{
	struct lease_program *program = ctx;

	if (!draw_command(program) || !set_locks(program, true))
		think(program);
	else if (program->command.places[0] == LEASE_NO_PLACE)
		send_change(program);
	else
		get_dir(program, program->place, send_change);
}

/* --- stat --- */

static void expect(const struct lease_program *program, bool is_right,
		   const char *what, uint64_t value)
{
	if (!is_right)
		world_violate(world_of(program), 0, "stale-look",
			      "%s gives %s %ju at place %u after entry %ju",
			      program->mount->kernel.name, what,
			      (uintmax_t)value, program->place,
			      (uintmax_t)program->since);
}

/* False: the call has failed. */
static bool has_attr(struct lease_program *program)
{
	const struct lease_kernel *kernel = &program->mount->kernel;
	const struct lease_read *read = &program->request.read;

	if (read->err != RFS_ERR_OK) {
		think(program);
		return false;
	}
	expect(program,
	       read->attr.ino == 0 ||
		       lease_truth_had_version(
			       kernel->truth,
			       lease_kernel_true_ino(kernel, read->attr.ino),
			       read->attr.version, program->since),
	       "version", read->attr.version);
	return true;
}

static void end_fstat(void *program)
{
	if (has_attr(program))
		think(program);
}

static void expect_name(const struct lease_program *program, uint64_t ino)
{
	expect(program,
	       lease_truth_had_name(&program->mount->group->truth,
				    program->place, ino, program->since),
	       "inode", ino);
}

static void end_stat(void *ctx)
{
	struct lease_program *program = ctx;
	struct lease_mount *mount = program->mount;

	if (!has_attr(program))
		return;
	program->found = program->request.read.attr;
	expect_name(program, program->found.ino);
	if (world_chance(mount->world, program->change_chance)) {
		port_after(mount->group->port,
			   world_exponential(mount->world, program->think_ns),
			   begin_change, program);
		return;
	}
	if (S_ISREG(program->found.mode))
		program->file = program->found.ino;
	if (world_chance(mount->world, 0.05))
		mount->open_ino =
			world_chance(mount->world, 0.5) ? program->file : 0;
	/* Only a GETATTR settles new attributes (K8). */
	if (program->found.ino != 0 && world_chance(mount->world, 0.5))
		get_attr(program, program->found.ino, end_fstat);
	else
		think(program);
}

static void on_dir(void *ctx)
{
	struct lease_program *program = ctx;

	if (!has_attr(program))
		return;
	const struct lease_attr *name =
		lease_kernel_name(&program->mount->kernel, program->place);

	if (name == NULL) {
		ask(program, program->place, 0, end_stat);
		return;
	}
	world_cover(world_of(program), COVER_LENT_NAMES);
	expect_name(program, name->ino);
	program->request.read = (struct lease_read){.attr = *name};
	if (name->ino == 0)
		end_stat(program);
	else
		get_attr(program, name->ino, end_stat);
}

static void begin_stat(void *ctx)
{
	struct lease_program *program = ctx;

	program->since = program->mount->group->truth.index;
	program->place = draw_place(program);
	get_dir(program, program->place, on_dir);
}

void lease_program_start(struct lease_program *program)
{
	think(program);
}
