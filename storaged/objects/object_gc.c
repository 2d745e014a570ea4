/* Deletions and scans. */
#include "storaged/objects/object_gc.h"

#include "common/os/log.h"
#include "proto/object_name.h"
#include "storaged/core/objects/commands.h"
#include "storaged/counters.h"
#include "storaged/log/submit.h"
#include "storaged/peer/members.h"
#include "storaged/disk/state.h"

#define LOOKS_MAX 256u /* records at a time */

static void name_of(const struct catalog_object *object,
		    char name[OBJECT_NAME_BYTES])
{
	object_name_of(name, object->generation,
		       object->kind == CATALOG_CHECKPOINT, object->id,
		       object->salt);
}

/* --- deleting --- */

static void delete_more(struct object_gc *gc);
static void list_parts(struct object_gc_deletion *deletion);

static void on_forgotten(void *ctx, enum rfs_err err,
			 const struct machine_result *result)
{
	struct object_gc_deletion *deletion = ctx;

	deletion->object.id = 0;
	if (err != RFS_ERR_OK || result->err != RFS_ERR_OK)
		return;
	deletion->gc->deps->counters->deleted_objects++;
	delete_more(deletion->gc);
}

static void forget(struct object_gc_deletion *deletion)
{
	submit_command(deletion->gc->deps->submit,
		       &(struct command){.op = COMMAND_OBJECT,
					 .flags = OBJECT_OP_FORGET,
					 .target = deletion->object.id},
		       on_forgotten, deletion);
}

/* False: the deletion has ended, and a later pass repeats it. */
static bool goes_on(struct object_gc_deletion *deletion, enum rfs_err err)
{
	if (err == RFS_ERR_OK && !deletion->gc->has_stopped)
		return true;
	store_probe_refused(deletion->gc->deps->store_probe);
	deletion->object.id = 0;
	return false;
}

static void on_deleted(void *ctx, enum rfs_err err, struct loan got)
{
	struct object_gc_deletion *deletion = ctx;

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
	struct object_gc_deletion *deletion = ctx;

	if (!goes_on(deletion, count == 0 && has_more ? RFS_ERR_BUSY : err))
		return;
	if (count == 0)
		forget(deletion);
	else
		bucket_delete(deletion->gc->deps->bucket, names[count - 1],
			      on_deleted, deletion);
}

/* The name has the checkpoint's id and salt, so all below it is this one's. */
static void list_parts(struct object_gc_deletion *deletion)
{
	char name[OBJECT_NAME_BYTES];

	name_of(&deletion->object, name);
	bucket_list(deletion->gc->deps->bucket, name, "", on_parts, deletion);
}

static bool is_being_deleted(const struct object_gc *gc, uint64_t id)
{
	for (uint32_t i = 0; i < OBJECT_GC_DELETIONS; i++)
		if (gc->deletions[i].object.id == id)
			return true;
	return false;
}

/* Moves the cursor. False: none was found, and the next call may go on. */
static bool find_dead(struct object_gc *gc, const struct catalog *catalog)
{
	struct catalog_object *object = &gc->cursor;
	const bool empties = catalog->mode == CATALOG_EMPTYING;
	bool is_found = false;
	struct kv kv;

	if (state_begin_read(gc->deps->state, &kv) != RFS_ERR_OK)
		return false;
	for (uint32_t i = 0; i < LOOKS_MAX && !is_found; i++) {
		if (!catalog_next_dead(&kv, object) ||
		    object->dead_index > gc->confirmed_index ||
		    (!empties && object->dead_index > catalog->horizon)) {
			*object = (struct catalog_object){.id = 0};
			break;
		}
		is_found = (catalog_may_delete(catalog, object) ||
			    (empties && !catalog_owns(catalog, object))) &&
			   !is_being_deleted(gc, object->id) &&
			   !catalog_is_needed(&kv, object);
	}
	state_end_read(gc->deps->state, &kv);
	return is_found;
}

static void delete_more(struct object_gc *gc)
{
	char name[OBJECT_NAME_BYTES];
	struct catalog catalog;

	if (gc->has_stopped ||
	    !store_probe_leads(gc->deps->store_probe, &catalog))
		return;
	for (uint32_t i = 0; i < OBJECT_GC_DELETIONS; i++) {
		struct object_gc_deletion *deletion = &gc->deletions[i];

		if (deletion->object.id != 0)
			continue;
		if (!find_dead(gc, &catalog))
			return;
		*deletion = (struct object_gc_deletion){gc, gc->cursor};
		name_of(&deletion->object, name);
		if (!catalog_may_delete(&catalog, &deletion->object))
			forget(deletion);
		else if (deletion->object.kind == CATALOG_CHECKPOINT)
			list_parts(deletion);
		else
			bucket_delete(gc->deps->bucket, name, on_deleted,
				      deletion);
	}
}

/* --- the beginning and the end --- */

static void scan(struct object_gc *gc, uint64_t generation);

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
	struct object_gc *gc = ctx;
	char name[OBJECT_NAME_BYTES];
	struct catalog catalog;

	gc->is_scanning = false;
	if (err != RFS_ERR_OK || result->err != RFS_ERR_OK || gc->has_stopped)
		return;
	if (result->value != 0) {
		scan(gc, gc->scanned_generation);
	} else if (gc->ends_own &&
		   store_probe_is_current(gc->deps->store_probe) &&
		   !store_probe_catalog(gc->deps->store_probe, &catalog)) {
		object_name_in(name, gc->scanned_generation,
			       OBJECT_NAME_IDENTITY);
		bucket_delete(gc->deps->bucket, name, on_identity_deleted,
			      NULL);
	}
}

static void scan(struct object_gc *gc, uint64_t generation)
{
	gc->is_scanning = true;
	gc->scanned_generation = generation;
	submit_command(gc->deps->submit,
		       &(struct command){.op = COMMAND_CATALOG,
					 .flags = CATALOG_OP_SCAN,
					 .target = generation},
		       on_scanned, gc);
}

static void empty_if_returned(struct object_gc *gc,
			      const struct catalog *catalog)
{
	const struct members *members = gc->deps->members;
	uint8_t ids[MEMBER_IDS_BYTES];

	for (uint32_t i = 0; i < members->count; i++) {
		const struct catalog_node *node =
			catalog_node(catalog, members->list[i].node.id);

		if (node == NULL || !node->has_returned)
			return;
	}
	const struct command command =
		catalog_step_command(&(struct catalog_step){
			.op = CATALOG_OP_EMPTY,
			.generation = catalog->generation,
			.mode_index = catalog->mode_index,
			.member_ids = store_probe_member_ids(gc->deps, ids),
		});

	submit_once(gc->deps->submit, &gc->emptying, &command);
}

void object_gc_tick(struct object_gc *gc, uint64_t confirmed_index)
{
	struct catalog catalog;

	gc->confirmed_index = confirmed_index;
	if (!store_probe_leads(gc->deps->store_probe, &catalog))
		return;
	gc->ends_own = catalog.mode == CATALOG_EMPTYING;
	if (catalog.mode == CATALOG_RETURNING)
		empty_if_returned(gc, &catalog);
	if (!gc->is_scanning &&
	    (gc->ends_own || catalog.scanned_below != UINT64_MAX))
		scan(gc, catalog.generation);
	delete_more(gc);
}
