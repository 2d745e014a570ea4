/* Deletions, probes and scans. */
#include "storaged/objects/keeper.h"

#include <inttypes.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "proto/object_name.h"
#include "storaged/core/objects/orders.h"
#include "storaged/counters.h"
#include "storaged/log/submit.h"
#include "storaged/peer/members.h"
#include "storaged/store/state.h"

#define LOOKS_MAX 256u /* records at a time */

static void name_of(const struct catalog_object *object,
		    char name[OBJECT_NAME_BYTES])
{
	object_name_of(name, object->generation,
		       object->kind == CATALOG_CHECKPOINT, object->id,
		       object->salt);
}

/* --- deleting --- */

static void delete_more(struct keeper *keeper);
static void list_parts(struct keeper_deletion *deletion);

static void on_forgotten(void *ctx, enum rfs_err err,
			 const struct machine_result *result)
{
	struct keeper_deletion *deletion = ctx;

	deletion->object.id = 0;
	if (err != RFS_ERR_OK || result->err != RFS_ERR_OK)
		return;
	deletion->keeper->deps->counters->deleted_objects++;
	delete_more(deletion->keeper);
}

static void forget(struct keeper_deletion *deletion)
{
	submit_command(deletion->keeper->deps->submit,
		       &(struct command){.op = COMMAND_OBJECT,
					 .flags = ORDERS_FORGET,
					 .target = deletion->object.id},
		       on_forgotten, deletion);
}

/* False: the deletion has ended, and a later pass repeats it. */
static bool goes_on(struct keeper_deletion *deletion, enum rfs_err err)
{
	if (err == RFS_ERR_OK && !deletion->keeper->has_stopped)
		return true;
	reach_refused(deletion->keeper->deps->reach);
	deletion->object.id = 0;
	return false;
}

static void on_deleted(void *ctx, enum rfs_err err, struct loan got)
{
	struct keeper_deletion *deletion = ctx;

	(void)got;
	if (!goes_on(deletion, err))
		return;
	if (deletion->object.kind == CATALOG_CHECKPOINT)
		list_parts(deletion);
	else
		forget(deletion);
}

static void on_parts(void *ctx, enum rfs_err err, char *const *names,
		     size_t count, bool has_more)
{
	struct keeper_deletion *deletion = ctx;

	if (!goes_on(deletion, count == 0 && has_more ? RFS_ERR_BUSY : err))
		return;
	if (count == 0)
		forget(deletion);
	else
		bucket_delete(deletion->keeper->deps->bucket, names[count - 1],
			      on_deleted, deletion);
}

/* The name has the checkpoint's id and salt, so all below it is this one's. */
static void list_parts(struct keeper_deletion *deletion)
{
	char name[OBJECT_NAME_BYTES];

	name_of(&deletion->object, name);
	bucket_list(deletion->keeper->deps->bucket, name, "", on_parts,
		    deletion);
}

static bool is_being_deleted(const struct keeper *keeper, uint64_t id)
{
	for (uint32_t i = 0; i < KEEPER_DELETIONS; i++)
		if (keeper->deletions[i].object.id == id)
			return true;
	return false;
}

/* Moves the cursor. False: none was found, and the next call may go on. */
static bool find_dead(struct keeper *keeper, const struct catalog *catalog)
{
	struct catalog_object *object = &keeper->cursor;
	const bool empties = catalog->mode == CATALOG_EMPTYING;
	bool is_found = false;
	struct kv kv;

	if (state_begin_read(keeper->deps->state, &kv) != RFS_ERR_OK)
		return false;
	for (uint32_t i = 0; i < LOOKS_MAX && !is_found; i++) {
		if (!catalog_next_dead(&kv, object) ||
		    (!empties && object->dead_index > catalog->horizon)) {
			*object = (struct catalog_object){.id = 0};
			break;
		}
		is_found = (catalog_may_delete(catalog, object) ||
			    (empties && !catalog_owns(catalog, object))) &&
			   !is_being_deleted(keeper, object->id);
	}
	state_end_read(keeper->deps->state, &kv);
	return is_found;
}

static void delete_more(struct keeper *keeper)
{
	char name[OBJECT_NAME_BYTES];
	struct catalog catalog;

	if (keeper->has_stopped || !reach_leads(keeper->deps->reach, &catalog))
		return;
	for (uint32_t i = 0; i < KEEPER_DELETIONS; i++) {
		struct keeper_deletion *deletion = &keeper->deletions[i];

		if (deletion->object.id != 0)
			continue;
		if (!find_dead(keeper, &catalog))
			return;
		*deletion = (struct keeper_deletion){keeper, keeper->cursor};
		name_of(&deletion->object, name);
		if (!catalog_may_delete(&catalog, &deletion->object))
			forget(deletion);
		else if (deletion->object.kind == CATALOG_CHECKPOINT)
			list_parts(deletion);
		else
			bucket_delete(keeper->deps->bucket, name, on_deleted,
				      deletion);
	}
}

/* --- probing, so that a loss is noticed while nodes still have copies --- */

static void on_probed(void *ctx, enum rfs_err err, struct loan got)
{
	struct keeper *keeper = ctx;

	(void)got;
	keeper->is_probing = false;
	if (keeper->has_stopped || !reach_is_good(keeper->deps->reach) ||
	    (err != RFS_ERR_NOENT && err != RFS_ERR_CORRUPT))
		return;
	log_warn("object store: object %" PRIu64 " is missing or cut off",
		 keeper->probed.id);
	reach_order(keeper->deps, &keeper->marking,
		    &(struct command){.op = COMMAND_OBJECT,
				      .flags = ORDERS_DAMAGED,
				      .target = keeper->probed.id});
}

static void probe(struct keeper *keeper)
{
	const struct objects_deps *deps = keeper->deps;
	struct catalog_object *object = &keeper->probed;
	char name[OBJECT_NAME_BYTES];
	bool is_found = false;
	struct kv kv;

	if (keeper->is_probing || keeper->marking.is_under_way ||
	    (object->id == 0 && clock_raw_ns() < keeper->pass_raw_ns) ||
	    state_begin_read(deps->state, &kv) != RFS_ERR_OK)
		return;
	if (object->id == 0)
		keeper->pass_raw_ns =
			clock_raw_ns() +
			deps->rt->config->objects.checkpoint_interval_ns;
	for (uint32_t i = 0; i < LOOKS_MAX && !is_found; i++) {
		if (!catalog_next_object(&kv, object)) {
			object->id = 0;
			break;
		}
		is_found = object->live_bytes > 0 && !object->is_damaged;
	}
	state_end_read(deps->state, &kv);
	if (!is_found)
		return;
	keeper->is_probing = true;
	name_of(object, name);
	bucket_get(deps->bucket, name, object->bytes - 1, 1, on_probed, keeper);
}

/* --- the beginning and the end --- */

static void scan(struct keeper *keeper, uint64_t generation);

static void on_identity_deleted(void *ctx, enum rfs_err err, struct loan got)
{
	(void)ctx;
	(void)got;
	log_notice("object store: it is off%s",
		   err ? "; its identity is left in the bucket" : "");
}

static void on_scanned(void *ctx, enum rfs_err err,
		       const struct machine_result *result)
{
	struct keeper *keeper = ctx;
	char name[OBJECT_NAME_BYTES];
	struct catalog catalog;

	keeper->is_scanning = false;
	if (err != RFS_ERR_OK || result->err != RFS_ERR_OK ||
	    keeper->has_stopped)
		return;
	if (result->value != 0) {
		scan(keeper, keeper->scanned_generation);
	} else if (keeper->ends_own && reach_is_current(keeper->deps->reach) &&
		   !reach_catalog(keeper->deps->reach, &catalog)) {
		object_name_in(name, keeper->scanned_generation,
			       OBJECT_NAME_IDENTITY);
		bucket_delete(keeper->deps->bucket, name, on_identity_deleted,
			      NULL);
	}
}

static void scan(struct keeper *keeper, uint64_t generation)
{
	keeper->is_scanning = true;
	keeper->scanned_generation = generation;
	submit_command(keeper->deps->submit,
		       &(struct command){.op = COMMAND_CATALOG,
					 .flags = ORDERS_SCAN,
					 .target = generation},
		       on_scanned, keeper);
}

static void empty_if_returned(struct keeper *keeper,
			      const struct catalog *catalog)
{
	const struct members *members = keeper->deps->members;
	uint8_t ids[REACH_IDS_BYTES];

	for (uint32_t i = 0; i < members->count; i++) {
		const struct catalog_node *node =
			catalog_node(catalog, members->list[i].node.id);

		if (node == NULL || !node->has_returned)
			return;
	}
	reach_order(keeper->deps, &keeper->emptying,
		    &(struct command){
			    .op = COMMAND_CATALOG,
			    .flags = ORDERS_EMPTY,
			    .target = catalog->generation,
			    .offset = catalog->mode_index,
			    .data = reach_member_ids(keeper->deps, ids),
		    });
}

void keeper_tick(struct keeper *keeper)
{
	struct catalog catalog;

	if (!reach_leads(keeper->deps->reach, &catalog))
		return;
	keeper->ends_own = catalog.mode == CATALOG_EMPTYING;
	if (catalog.mode == CATALOG_RETURNING)
		empty_if_returned(keeper, &catalog);
	if (!keeper->is_scanning &&
	    (keeper->ends_own || catalog.scanned_below != UINT64_MAX))
		scan(keeper, catalog.generation);
	if (catalog.mode == CATALOG_ON)
		probe(keeper);
	delete_more(keeper);
}
