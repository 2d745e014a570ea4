/* Builds and applies COMMAND_CATALOG. It turns the object store on and off,
 * records which cluster owns the objects, and decides which unused objects may
 * be deleted. */
#include "storaged/core/objects/commands.h"

#include <string.h>
#include <sys/param.h>

#include "storaged/core/record/keys.h"

/* --- arguments, packed into the general fields of struct command --- */

struct command catalog_on_command(const struct catalog_on *on)
{
	return (struct command){.op = COMMAND_CATALOG,
				.flags = CATALOG_OP_ON,
				.target = on->generation,
				.offset = on->lineage,
				.length = on->off_index};
}

static struct catalog_on on_of(const struct command *command)
{
	return (struct catalog_on){.generation = command->target,
				   .lineage = command->offset,
				   .off_index = command->length};
}

struct command catalog_step_command(const struct catalog_step *step)
{
	return (struct command){.op = COMMAND_CATALOG,
				.flags = step->op,
				.target = step->generation,
				.offset = step->mode_index,
				.node = step->node,
				.data = step->member_ids};
}

static struct catalog_step step_of(const struct command *command)
{
	return (struct catalog_step){.op = (enum catalog_op)command->flags,
				     .generation = command->target,
				     .mode_index = command->offset,
				     .node = command->node,
				     .member_ids = command->data};
}

struct command catalog_fork_command(const struct catalog_fork *fork)
{
	return (struct command){.op = COMMAND_CATALOG,
				.flags = CATALOG_OP_FORK,
				.target = fork->generation,
				.length = fork->new_generation,
				.offset = fork->lineage};
}

static struct catalog_fork fork_of(const struct command *command)
{
	return (struct catalog_fork){.generation = command->target,
				     .new_generation = command->length,
				     .lineage = command->offset};
}

struct command catalog_home_command(const struct catalog_home *home)
{
	return (struct command){.op = COMMAND_CATALOG,
				.flags = CATALOG_OP_HOME,
				.target = home->generation,
				.node = home->node,
				.offset = home->home,
				.data = home->member_ids};
}

static struct catalog_home home_of(const struct command *command)
{
	return (struct catalog_home){.generation = command->target,
				     .node = command->node,
				     .home = command->offset,
				     .member_ids = command->data};
}

struct command catalog_pin_command(const struct catalog_pin *pin)
{
	return (struct command){.op = COMMAND_CATALOG,
				.flags = CATALOG_OP_PIN,
				.target = pin->generation,
				.node = pin->node,
				.offset = pin->pin_index,
				.length = pin->applied_index,
				.data = pin->member_ids};
}

static struct catalog_pin pin_of(const struct command *command)
{
	return (struct catalog_pin){.generation = command->target,
				    .node = command->node,
				    .pin_index = command->offset,
				    .applied_index = command->length,
				    .member_ids = command->data};
}

struct command catalog_horizon_command(const struct catalog_horizon *horizon)
{
	return (struct command){.op = COMMAND_CATALOG,
				.flags = horizon->op,
				.target = horizon->generation,
				.offset = horizon->look_index,
				.length = horizon->newest_id};
}

static struct catalog_horizon horizon_of(const struct command *command)
{
	return (struct catalog_horizon){.op = (enum catalog_op)command->flags,
					.generation = command->target,
					.look_index = command->offset,
					.newest_id = command->length};
}

/* --- nodes --- */

static bool is_listed(struct bytes ids, uint32_t id)
{
	struct reader r;

	reader_init(&r, ids.data, ids.bytes);
	while (reader_left(&r) >= sizeof(id))
		if (reader_u32le(&r) == id)
			return true;
	return false;
}

/* Finds or makes the slot of command->node; returns NULL if there is no room.
 * If the table is full, it reuses the slot of a node that is no longer a
 * member. It takes the lowest such id, which is the oldest, because node ids
 * only grow. */
static struct catalog_node *slot_for(struct catalog *catalog,
				     const struct command *command)
{
	struct catalog_node *spare = NULL;

	for (uint32_t i = 0; i < CATALOG_NODES_MAX; i++) {
		struct catalog_node *node = &catalog->nodes[i];

		if (node->id == command->node)
			return node;
		if ((node->id == 0 || (command->data.bytes > 0 &&
				       !is_listed(command->data, node->id))) &&
		    (spare == NULL || node->id < spare->id))
			spare = node;
	}
	if (spare != NULL)
		*spare = (struct catalog_node){.id = command->node};
	return spare;
}

static enum rfs_err note_node(struct apply *a, struct catalog *catalog)
{
	const struct command *command = a->command;

	if (command->node == 0)
		return RFS_ERR_INVALID;
	if (command->flags == CATALOG_OP_RETURNED &&
	    (catalog->mode != CATALOG_RETURNING ||
	     step_of(command).mode_index != catalog->mode_index))
		return RFS_ERR_STALE;
	struct catalog_node *node = slot_for(catalog, command);

	if (node == NULL)
		return RFS_ERR_FULL;
	if (command->flags == CATALOG_OP_RETURNED) {
		node->has_returned = true;
	} else if (command->flags == CATALOG_OP_PIN) {
		const struct catalog_pin pin = pin_of(command);

		if (pin.pin_index == 0 && node->pin_index >= pin.applied_index)
			return RFS_ERR_STALE;
		node->pin_index = pin.pin_index;
		node->pin_until_ns = units_add_sat(a->ts_ns, CATALOG_PIN_NS);
	} else if (node->home == 0) {
		node->home = home_of(command).home;
	}
	return RFS_ERR_OK;
}

/* --- modes --- */

static void set_mode(struct apply *a, struct catalog *catalog,
		     enum catalog_mode mode)
{
	catalog->mode = mode;
	catalog->mode_index = a->index;
	if (mode == CATALOG_EMPTYING)
		catalog_erase_pass(a->kv);
	for (uint32_t i = 0; i < CATALOG_NODES_MAX; i++)
		catalog->nodes[i].has_returned = false;
}

static enum rfs_err turn_on(struct apply *a, struct catalog *catalog)
{
	const struct catalog_on on = on_of(a->command);

	if (catalog->mode == CATALOG_EMPTYING)
		return RFS_ERR_BUSY;
	if (catalog->mode == CATALOG_ON)
		return RFS_ERR_OK;
	if (on.generation == 0 || on.off_index < catalog->mode_index)
		return RFS_ERR_STALE;
	if (catalog->mode == CATALOG_OFF) {
		catalog->generation = on.generation;
		catalog->lineage = on.lineage;
		a->meta.has_catalog = true;
	}
	set_mode(a, catalog, CATALOG_ON);
	return RFS_ERR_OK;
}

static bool all_have_returned(const struct catalog *catalog, struct bytes ids)
{
	struct reader r;

	reader_init(&r, ids.data, ids.bytes);
	while (reader_left(&r) >= sizeof(uint32_t)) {
		const struct catalog_node *node =
			catalog_node(catalog, reader_u32le(&r));

		if (node == NULL || !node->has_returned)
			return false;
	}
	return ids.bytes >= sizeof(uint32_t);
}

static enum rfs_err turn_off(struct apply *a, struct catalog *catalog)
{
	const struct catalog_step step = step_of(a->command);
	const bool empties = step.op == CATALOG_OP_EMPTY;

	if (step.mode_index != catalog->mode_index ||
	    catalog->mode != (empties ? CATALOG_RETURNING : CATALOG_ON))
		return RFS_ERR_STALE;
	if (empties && !all_have_returned(catalog, step.member_ids))
		return RFS_ERR_BUSY;
	set_mode(a, catalog, empties ? CATALOG_EMPTYING : CATALOG_RETURNING);
	if (empties)
		/* The scan in the mode CATALOG_EMPTYING goes through object
		 * ids, and not chunk ids. So it starts again at 0. */
		catalog->scanned_below = 0;
	return RFS_ERR_OK;
}

/* --- scans --- */

static bool queue_some(struct kv *kv, struct catalog *catalog)
{
	struct catalog_object object;
	struct catalog_place place;
	struct bytes found, value;
	struct key key;
	uint64_t chunk;

	for (uint32_t i = 0; i < CATALOG_STEP; i++) {
		if (catalog->scanned_below == UINT64_MAX ||
		    kv_seek(kv,
			    key_number(&key, KEY_CHUNK, catalog->scanned_below),
			    &found, &value) ||
		    !key_is_number(found, KEY_CHUNK, &chunk)) {
			catalog->scanned_below = UINT64_MAX;
			return false;
		}
		if (catalog_find(kv, chunk, &place, &object) == RFS_ERR_NOENT)
			catalog_set_waiting(kv, chunk, true);
		catalog->scanned_below = chunk + 1;
	}
	return true;
}

static bool end_some(struct apply *a, struct catalog *catalog)
{
	struct catalog_object object = {.id = catalog->scanned_below};
	uint32_t steps = 0;
	uint64_t chunk = 0;

	for (; steps < CATALOG_STEP && catalog_next_waiting(a->kv, &chunk);
	     steps++)
		catalog_set_waiting(a->kv, chunk, false);
	for (; steps < CATALOG_STEP && catalog_next_object(a->kv, &object);
	     steps++) {
		if (object.life != CATALOG_DEAD)
			catalog_shrink(a, catalog, &object, object.live_bytes);
		catalog->scanned_below = object.id;
	}
	if (steps == CATALOG_STEP)
		return true;
	if (catalog->object_count == 0) {
		*catalog = (struct catalog){.mode_index = a->index};
		a->meta.has_catalog = false;
	}
	return false;
}

/* --- owners --- */

static enum rfs_err change_owner(struct apply *a, struct catalog *catalog)
{
	const struct command *command = a->command;

	if (command->flags == CATALOG_OP_ADOPT) {
		catalog->adopted_below = a->index;
		catalog->forked_index = 0;
		return RFS_ERR_OK;
	}
	const struct catalog_fork fork = fork_of(command);

	if (fork.new_generation == 0 || fork.new_generation == fork.generation)
		return RFS_ERR_INVALID;
	catalog->generation = fork.new_generation;
	catalog->lineage = fork.lineage;
	catalog->adopted_below = 0;
	catalog->forked_index = a->index;
	for (uint32_t i = 0; i < CATALOG_NODES_MAX; i++)
		catalog->nodes[i].home = 0;
	return RFS_ERR_OK;
}

/* --- the horizon --- */

/* Marks surplus checkpoints for deletion; they can be deleted at once. Returns
 * the highest allowed value for catalog->horizon, the log index up to which
 * other unused objects may be deleted. */
static uint64_t drop_checkpoints(struct apply *a, struct catalog *catalog,
				 enum catalog_op op, uint32_t count)
{
	const uint32_t kept =
		op == CATALOG_OP_HORIZON ? CATALOG_CHECKPOINTS : 1;
	struct catalog_object each = {.id = 0}, dead;
	uint64_t oldest = UINT64_MAX;

	if (op == CATALOG_OP_HORIZON && count < kept)
		return 0;
	while (catalog_next_in(a->kv, CATALOG_SET_CHECKPOINTS, &each)) {
		const bool is_own = each.generation == catalog->generation;

		/* After the cluster has moved to a new folder (generation) of
		 * the bucket, its only checkpoint may be in the old folder.
		 * That checkpoint stays until the new folder has a checkpoint.
		 */
		if (each.life == CATALOG_STORED &&
		    (is_own ? count > kept : count > 0)) {
			count -= is_own;
			dead = each;
			dead.life = CATALOG_DEAD;
			catalog_change(a->kv, catalog, &each, &dead);
		} else if (each.life == CATALOG_OPEN ||
			   op != CATALOG_OP_RELEASE) {
			oldest = MIN(oldest, each.covers);
		}
	}
	return oldest;
}

static enum rfs_err move_horizon(struct apply *a, struct catalog *catalog)
{
	const struct catalog_horizon order = horizon_of(a->command);
	const struct catalog_checkpoints stored =
		catalog_checkpoints(a->kv, catalog);
	uint64_t horizon = MIN(order.look_index, a->index);

	if (order.op != CATALOG_OP_HORIZON &&
	    order.newest_id != stored.newest.id)
		return RFS_ERR_STALE;
	if (catalog->mode != CATALOG_EMPTYING) {
		const uint64_t oldest =
			drop_checkpoints(a, catalog, order.op, stored.count);

		horizon = MIN(horizon, oldest);
	}
	for (uint32_t i = 0; i < CATALOG_NODES_MAX; i++) {
		const struct catalog_node *node = &catalog->nodes[i];

		if (node->pin_index != 0 && node->pin_until_ns > a->ts_ns)
			horizon = MIN(horizon, node->pin_index);
	}
	catalog->horizon = MAX(catalog->horizon, horizon);
	return RFS_ERR_OK;
}

static enum rfs_err carry_out(struct apply *a, struct catalog *catalog)
{
	switch (a->command->flags) {
	case CATALOG_OP_ON:
		return turn_on(a, catalog);
	case CATALOG_OP_RETURN:
	case CATALOG_OP_EMPTY:
		return turn_off(a, catalog);
	case CATALOG_OP_RETURNED:
	case CATALOG_OP_HOME:
	case CATALOG_OP_PIN:
		return note_node(a, catalog);
	case CATALOG_OP_SCAN:
		a->result->value = catalog->mode == CATALOG_EMPTYING
					   ? end_some(a, catalog)
					   : queue_some(a->kv, catalog);
		return RFS_ERR_OK;
	case CATALOG_OP_FORK:
	case CATALOG_OP_ADOPT:
		return change_owner(a, catalog);
	case CATALOG_OP_HORIZON:
	case CATALOG_OP_THIN:
	case CATALOG_OP_RELEASE:
		return move_horizon(a, catalog);
	default:
		return RFS_ERR_INVALID;
	}
}

enum rfs_err commands_catalog(struct apply *a)
{
	const struct command *command = a->command;
	struct catalog catalog;
	enum rfs_err err = catalog_load(a->kv, &catalog);

	if (err)
		return err;
	if (catalog.mode == CATALOG_OFF ? command->flags != CATALOG_OP_ON
					: command->target != catalog.generation)
		return RFS_ERR_STALE;
	err = carry_out(a, &catalog);
	if (!err)
		catalog_save(a->kv, &catalog);
	return err;
}
