/* A program's system calls, one after the other, chosen by chance. */
#include "tests/sim/client/deleg_program.h"

#include <stdio.h>
#include <string.h>

#define RECENT	 12u /* programs prefer so many of the latest objects */
#define BEAT_NS	 (500 * NS_PER_MS)
#define RETRY_NS (100 * NS_PER_MS)

static void begin_next(void *ctx);
static void audit_next(void *ctx);
static void go_on(void *ctx);

static struct world *world_of(const struct deleg_program *program)
{
	return program->history->world;
}

static const char *name_of(const struct deleg_program *program)
{
	return program->mount->library->options.name;
}

static struct bytes text(const char *name)
{
	return (struct bytes){(const uint8_t *)name, strlen(name)};
}

static struct deleg_op *new_op(struct deleg_program *program,
			       struct command command,
			       void (*done)(struct deleg_op *op))
{
	program->op = (struct deleg_op){
		.mount = program->mount, .command = command, .done = done};
	return &program->op;
}

/* Calls come in bursts. Those of different programs begin at the same instants,
 * or they would seldom overlap. */
static void think(struct deleg_program *program)
{
	struct world *world = world_of(program);
	int64_t pause_ns = world_exponential(world, NS_PER_MS);

	if (world_chance(world, 0.4)) {
		const int64_t end_ns =
			world->now_ns +
			world_exponential(world, program->think_ns);

		pause_ns += end_ns + BEAT_NS - end_ns % BEAT_NS - world->now_ns;
	}
	port_after(program->mount->library->port, pause_ns, begin_next,
		   program);
}

/* A crash now shows whether the cluster has all earlier changes. */
static void confirmed(struct deleg_program *program)
{
	if (!outbox_is_empty(&program->mount->core.outbox) &&
	    world_chance(world_of(program), 0.3))
		program->crash_soon(program->crash_ctx);
}

/* --- changes --- */

static void on_changed(struct deleg_op *op)
{
	struct deleg_program *program = (struct deleg_program *)op;

	program->change->part = op->part;
	if (op->was_held && !program->change->is_cached &&
	    op->part.hold == program->mount->guarding.hold)
		program->change->guardian = program->mount->guarding.session;
	/* A request may be under way when its mount stops. */
	deleg_history_end(program->history, program->read.object,
			  program->change,
			  op->err == RFS_ERR_IO ? RFS_ERR_UNKNOWN : op->err,
			  op->was_held);
	if (op->err == RFS_ERR_OK && !program->change->is_cached)
		deleg_mount_overtake(program->mount, program->change);
	if (op->err == RFS_ERR_DQUOT)
		deleg_quotas_refused(program->quotas, program->read.object,
				     program->change);
	if (op->err == RFS_ERR_OK && !op->was_held)
		confirmed(program);
	if (op->err == RFS_ERR_OK && world_chance(world_of(program), 0.4))
		port_after(program->mount->library->port, 0, go_on, program);
	else
		think(program);
}

/* ino: of the object, as its lookup has said. */
static struct command command_of(const struct deleg_object *object,
				 const struct deleg_change *change,
				 uint64_t ino)
{
	struct command command = {.ino = object->dir,
				  .name = text(object->name)};

	switch (change->kind) {
	case DELEG_MAKE:
		command.op = object->is_dir ? COMMAND_MKDIR : COMMAND_CREATE;
		command.flags = object->is_dir ? 0 : COMMAND_EXCL;
		command.mode = 0755;
		command.uid = change->number;
		return command;
	case DELEG_CHOWN:
		return (struct command){.op = COMMAND_SETATTR,
					.ino = ino,
					.set_mask = COMMAND_SET_GID,
					.gid = change->number};
	case DELEG_APPEND:
		return (struct command){
			.op = COMMAND_WRITE,
			.ino = ino,
			.data = {(const uint8_t *)&change->number,
				 sizeof(change->number)}};
	case DELEG_MOVE:
		command.op = COMMAND_RENAME;
		command.target = object->new_dir;
		command.target_name = text(object->new_name);
		return command;
	default:
		command.op = object->is_dir ? COMMAND_RMDIR : COMMAND_UNLINK;
		return command;
	}
}

static void change(struct deleg_program *program, enum deleg_kind kind,
		   uint64_t ino)
{
	struct deleg_object *object = program->read.object;

	program->change = deleg_history_begin(program->history, object, kind,
					      name_of(program));
	struct deleg_op *op = new_op(
		program, command_of(object, program->change, ino), on_changed);

	op->dir = object->dir;
	op->record = program->change;
	if (kind == DELEG_APPEND)
		deleg_mount_append(op);
	else
		deleg_mount_change(op);
}

static uint64_t some_dir(const struct deleg_program *program, double chance)
{
	struct world *world = world_of(program);

	return world_chance(world, chance)
		       ? program->dirs[world_between(world, 0, DELEG_DIRS - 1)]
		       : program->home;
}

static void make_object(struct deleg_program *program)
{
	struct deleg_history *history = program->history;
	struct world *world = history->world;
	const uint16_t number = (uint16_t)history->object_count++;
	struct deleg_object *object = &history->objects[number];

	snprintf(object->name, sizeof(object->name), "n%u", number);
	snprintf(object->new_name, sizeof(object->new_name), "m%u", number);
	object->dir = some_dir(program, program->stray_chance);
	object->new_dir = some_dir(program, 3 * program->stray_chance);
	object->destiny =
		(enum deleg_kind)world_between(world, 0, DELEG_KINDS - 1);
	object->is_dir =
		object->destiny != DELEG_APPEND && world_chance(world, 0.2);
	program->read.object = object;
	change(program, DELEG_MAKE, 0);
}

static bool may_change(const struct deleg_program *program,
		       const struct deleg_object *object)
{
	const bool repeats = object->destiny == DELEG_APPEND ||
			     object->destiny == DELEG_MAKE;

	return !program->read.is_final &&
	       program->history->change_count < DELEG_CHANGES_MAX &&
	       object->later_count < (repeats ? DELEG_APPENDS_MAX : 1);
}

/* --- reads --- */

/* The audit repeats an object until all its reads are answered. */
static void end_reading(struct deleg_program *program, bool answered)
{
	if (!program->read.is_final) {
		think(program);
		return;
	}
	program->audited_count += answered;
	port_after(program->mount->library->port, answered ? 0 : RETRY_NS,
		   audit_next, program);
}

static void on_data(struct deleg_op *op)
{
	struct deleg_program *program = (struct deleg_program *)op;

	if (op->err == RFS_ERR_OK)
		deleg_history_saw_data(program->history, &program->read,
				       op->data, op->data_bytes);
	deleg_mount_check_read(program->mount, &program->read);
	end_reading(program, op->err == RFS_ERR_OK);
}

static bool is_answered(const struct deleg_op *op)
{
	return op->err == RFS_ERR_OK || op->err == RFS_ERR_NOENT;
}

static void on_new_name(struct deleg_op *op)
{
	struct deleg_program *program = (struct deleg_program *)op;

	if (is_answered(op))
		deleg_history_saw_new_name(program->history, &program->read,
					   op->err == RFS_ERR_OK);
	deleg_mount_check_read(program->mount, &program->read);
	end_reading(program, is_answered(op));
}

static void look_up(struct deleg_program *program, uint64_t dir,
		    const char *name, void (*done)(struct deleg_op *op))
{
	program->read.begun = deleg_history_now(program->history);
	deleg_mount_lookup(
		new_op(program,
		       (struct command){.ino = dir, .name = text(name)}, done));
}

static void on_name(struct deleg_op *op)
{
	struct deleg_program *program = (struct deleg_program *)op;
	struct deleg_object *object = program->read.object;
	const bool found = op->err == RFS_ERR_OK;
	const uint64_t ino = op->attr.ino;

	world_trace(world_of(program), 0, "%s: lookup %s: %s%s",
		    name_of(program), object->name, rfs_err_name(op->err),
		    op->was_held ? ", held" : "");
	if (!is_answered(op)) {
		end_reading(program, false);
		return;
	}
	deleg_history_saw_name(program->history, &program->read,
			       found ? &op->attr : NULL);
	deleg_mount_check_read(program->mount, &program->read);
	if ((found || object->destiny == DELEG_MAKE) &&
	    may_change(program, object) &&
	    world_chance(world_of(program), 0.6)) {
		object->later_count++;
		change(program, object->destiny, ino);
	} else if (object->destiny == DELEG_MOVE) {
		look_up(program, object->new_dir, object->new_name,
			on_new_name);
	} else if (object->destiny == DELEG_APPEND && found &&
		   !deleg_mount_caches(program->mount, object)) {
		program->read.begun = deleg_history_now(program->history);
		deleg_mount_read(
			new_op(program, (struct command){.ino = ino}, on_data));
	} else {
		end_reading(program, true);
	}
}

static void visit(struct deleg_program *program, struct deleg_object *object)
{
	program->read.object = object;
	program->read.client = name_of(program);
	look_up(program, object->dir, object->name, on_name);
}

/* One of the latest in a directory; NULL: it has none. */
static struct deleg_object *some_object(struct deleg_program *program)
{
	struct deleg_history *history = program->history;
	const uint64_t dir = some_dir(program, program->stray_chance);
	int64_t skipped = world_between(history->world, 0, RECENT);
	struct deleg_object *found = NULL;

	skipped = world_between(history->world, 0, skipped);
	for (uint32_t i = history->object_count; i > 0 && skipped >= 0; i--)
		if (history->objects[i - 1].dir == dir) {
			found = &history->objects[i - 1];
			skipped--;
		}
	return found;
}

/* --- syncs --- */

static void on_synced(struct deleg_op *op)
{
	struct deleg_program *program = (struct deleg_program *)op;

	if (op->err == RFS_ERR_OK) {
		deleg_history_synced(program->history, name_of(program),
				     program->sync_begun);
		confirmed(program);
	}
	if (program->must_stop && op->err == RFS_ERR_OK)
		program->stopped = true;
	else
		think(program);
}

static void sync_changes(struct deleg_program *program)
{
	program->sync_begun = deleg_history_now(program->history);
	deleg_mount_fsync(
		new_op(program, (struct command){.ino = 0}, on_synced));
}

static void on_unmounted(struct deleg_op *op)
{
	struct deleg_program *program = (struct deleg_program *)op;

	if (op->err == RFS_ERR_OK)
		deleg_history_synced(program->history, name_of(program),
				     program->sync_begun);
	program->stopped = true;
}

void deleg_program_unmount(struct deleg_program *program)
{
	program->stopped = false;
	program->sync_begun = deleg_history_now(program->history);
	deleg_mount_unmount(
		new_op(program, (struct command){.ino = 0}, on_unmounted));
}

/* --- the course of a program --- */

static void begin_next(void *ctx)
{
	struct deleg_program *program = ctx;
	struct deleg_history *history = program->history;
	struct deleg_object *object;

	if (program->must_stop && program->skips_last_sync)
		program->stopped = true;
	else if (program->must_stop ||
		 world_chance(history->world, program->sync_chance))
		sync_changes(program);
	else if (history->object_count < DELEG_OBJECTS_MAX &&
		 history->change_count < DELEG_CHANGES_MAX &&
		 world_chance(history->world, 0.3))
		make_object(program);
	else if ((object = some_object(program)) != NULL &&
		 !deleg_mount_caches(program->mount, object))
		visit(program, object);
	else
		think(program);
}

/* As a copy does: a new file is changed at once, and then the next is made. */
static void go_on(void *ctx)
{
	struct deleg_program *program = ctx;
	const struct deleg_history *history = program->history;

	if (program->must_stop || history->object_count == DELEG_OBJECTS_MAX ||
	    history->change_count == DELEG_CHANGES_MAX ||
	    deleg_mount_caches(program->mount, program->read.object))
		think(program);
	else if (program->change->kind == DELEG_MAKE)
		visit(program, program->read.object);
	else
		make_object(program);
}

void deleg_program_start(struct deleg_program *program)
{
	think(program);
}

static void audit_next(void *ctx)
{
	struct deleg_program *program = ctx;
	struct deleg_history *history = program->history;

	program->stopped = program->audited_count == history->object_count;
	if (!program->stopped)
		visit(program, &history->objects[program->audited_count]);
}

void deleg_program_audit(struct deleg_program *program)
{
	program->read.is_final = true;
	audit_next(program);
}
