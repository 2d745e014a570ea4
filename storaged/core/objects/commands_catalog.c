/* COMMAND_CATALOG: the mode of the store, its owner, and the horizon. */
#include "storaged/core/objects/commands.h"

#include <string.h>
#include <sys/param.h>

#include "storaged/core/record/keys.h"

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

/* Ids only grow, so a full table gives up its lowest that is no member. */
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
	     command->offset != catalog->mode_index))
		return RFS_ERR_STALE;
	struct catalog_node *node = slot_for(catalog, command);

	if (node == NULL)
		return RFS_ERR_FULL;
	if (command->flags == CATALOG_OP_RETURNED) {
		node->has_returned = true;
	} else if (command->flags == CATALOG_OP_PIN) {
		if (command->offset == 0 && node->pin_index >= command->length)
			return RFS_ERR_STALE;
		node->pin_index = command->offset;
		node->pin_until_ns = units_add_sat(a->ts_ns, CATALOG_PIN_NS);
	} else if (node->home == 0) {
		node->home = command->offset;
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
	const struct command *command = a->command;

	if (catalog->mode == CATALOG_EMPTYING)
		return RFS_ERR_BUSY;
	if (catalog->mode == CATALOG_ON)
		return RFS_ERR_OK;
	if (command->target == 0 || command->length < catalog->mode_index)
		return RFS_ERR_STALE;
	if (catalog->mode == CATALOG_OFF) {
		catalog->generation = command->target;
		catalog->lineage = command->offset;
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
	const bool empties = a->command->flags == CATALOG_OP_EMPTY;

	if (a->command->offset != catalog->mode_index ||
	    catalog->mode != (empties ? CATALOG_RETURNING : CATALOG_ON))
		return RFS_ERR_STALE;
	if (empties && !all_have_returned(catalog, a->command->data))
		return RFS_ERR_BUSY;
	set_mode(a, catalog, empties ? CATALOG_EMPTYING : CATALOG_RETURNING);
	if (empties)
		catalog->scanned_below = 0; /* of objects, from here on */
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
	if (command->length == 0 || command->length == catalog->generation)
		return RFS_ERR_INVALID;
	catalog->generation = command->length;
	catalog->lineage = command->offset;
	catalog->adopted_below = 0;
	catalog->forked_index = a->index;
	for (uint32_t i = 0; i < CATALOG_NODES_MAX; i++)
		catalog->nodes[i].home = 0;
	return RFS_ERR_OK;
}

/* --- the horizon --- */

static bool is_own_checkpoint(const struct catalog *catalog,
			      const struct catalog_object *object)
{
	return object->life == CATALOG_STORED &&
	       object->generation == catalog->generation;
}

/* Returns the oldest state that a kept checkpoint needs; 0: too few are stored.
 * One that ends is not needed at any horizon. */
static uint64_t drop_checkpoints(struct apply *a, struct catalog *catalog)
{
	struct catalog_object each = {.id = 0}, dead;
	uint64_t oldest = UINT64_MAX;
	uint32_t count = 0;

	while (catalog_next_in(a->kv, CATALOG_SET_CHECKPOINTS, &each))
		count += is_own_checkpoint(catalog, &each);
	if (count < CATALOG_CHECKPOINTS)
		return 0;
	each.id = 0;
	while (catalog_next_in(a->kv, CATALOG_SET_CHECKPOINTS, &each)) {
		const bool is_own = is_own_checkpoint(catalog, &each);

		if (each.life == CATALOG_OPEN ||
		    (is_own && count <= CATALOG_CHECKPOINTS)) {
			oldest = MIN(oldest, each.covers);
			continue;
		}
		count -= is_own;
		dead = each;
		dead.life = CATALOG_DEAD;
		catalog_change(a->kv, catalog, &each, &dead);
	}
	return oldest;
}

static void move_horizon(struct apply *a, struct catalog *catalog)
{
	uint64_t horizon = MIN(a->command->offset, a->index);

	if (catalog->mode != CATALOG_EMPTYING) {
		const uint64_t oldest = drop_checkpoints(a, catalog);

		horizon = MIN(horizon, oldest);
	}
	for (uint32_t i = 0; i < CATALOG_NODES_MAX; i++) {
		const struct catalog_node *node = &catalog->nodes[i];

		if (node->pin_index != 0 && node->pin_until_ns > a->ts_ns)
			horizon = MIN(horizon, node->pin_index);
	}
	catalog->horizon = MAX(catalog->horizon, horizon);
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
		move_horizon(a, catalog);
		return RFS_ERR_OK;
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
