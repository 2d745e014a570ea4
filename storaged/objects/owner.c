/* Homes, pins, forks and the horizon. */
#include "storaged/objects/owner.h"

#include <stdio.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "storaged/core/objects/orders.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/peer/members.h"
#include "storaged/server/read_barrier.h"
#include "storaged/store/state.h"

/* --- this node --- */

static void tell_of_node(struct owner *owner, const struct catalog *catalog)
{
	const struct objects_deps *deps = owner->deps;
	const uint64_t held = chunk_gc_held_index(owner->chunk_gc);
	const uint64_t pin = held == UINT64_MAX ? 0 : held;
	uint8_t ids[REACH_IDS_BYTES];
	struct command command = {
		.op = COMMAND_CATALOG,
		.target = catalog->generation,
		.node = runtime_self(deps->rt),
		.data = reach_member_ids(deps, ids),
	};
	const struct catalog_node *node = catalog_node(catalog, command.node);

	if (pin != (node ? node->pin_index : 0) ||
	    (pin &&
	     clock_raw_ns() - owner->pinned_raw_ns > ORDERS_PIN_NS / 5)) {
		command.flags = ORDERS_PIN;
		command.offset = pin;
		command.length = state_applied(deps->state);
		if (reach_order(deps, &owner->telling, &command))
			owner->pinned_raw_ns = clock_raw_ns();
	} else if (node == NULL || node->home == 0) {
		command.flags = ORDERS_HOME;
		command.offset = deps->home;
		reach_order(deps, &owner->telling, &command);
	}
}

/* --- forks --- */

static void on_founded(void *ctx, enum rfs_err err)
{
	struct owner *owner = ctx;

	owner->is_forking = false;
	if (err == RFS_ERR_OK && !owner->has_stopped)
		reach_order(owner->deps, &owner->ruling,
			    &(struct command){
				    .op = COMMAND_CATALOG,
				    .flags = ORDERS_FORK,
				    .target = owner->generation,
				    .length = owner->next_generation,
				    .offset = owner->deps->members->lineage,
			    });
}

static void fork_generation(struct owner *owner, const char *why)
{
	if (owner->next_generation == 0 ||
	    owner->next_generation == owner->generation) {
		owner->next_generation = reach_new_generation();
		log_warn("object store: %s; the objects so far are kept for "
			 "another cluster: see \"raftfs objects adopt\"",
			 why);
	}
	owner->is_forking = true;
	reach_found(owner->deps->reach, owner->next_generation, on_founded,
		    owner);
}

/* --- the look at the checkpoints --- */

static void on_fresh(void *ctx, enum rfs_err err)
{
	struct owner *owner = ctx;
	struct catalog catalog;

	owner->is_looking = false;
	if (err != RFS_ERR_OK || owner->has_stopped ||
	    !reach_leads(owner->deps->reach, &catalog) ||
	    catalog.generation != owner->generation)
		return;
	/* A name may have been deleted or begun while it was listed. So only
	 * one that is unknown in two looks counts. */
	const bool is_confirmed = strcmp(owner->suspect, owner->unknown) == 0;

	strcpy(owner->suspect, owner->unknown);
	if (owner->unknown[0] != '\0') {
		if (is_confirmed)
			fork_generation(owner, "a copy of this cluster stores "
					       "checkpoints in its folder");
	} else if (reach_order(
			   owner->deps, &owner->ruling,
			   &(struct command){.op = COMMAND_CATALOG,
					     .flags = ORDERS_HORIZON,
					     .target = owner->generation,
					     .offset = owner->look_index})) {
		owner->looked_after = owner->looks_after;
	}
}

static bool is_known(struct kv *kv, const char *name)
{
	struct catalog_object object;
	uint64_t id, salt;

	return !object_name_parse(name, &id, &salt) ||
	       (catalog_object(kv, id, &object) == RFS_ERR_OK &&
		object.salt == salt);
}

static void list_after(struct owner *owner, const char *after);

static void on_listed(void *ctx, enum rfs_err err, char *const *names,
		      size_t count, bool has_more)
{
	struct owner *owner = ctx;
	struct kv kv;

	if (err != RFS_ERR_OK || owner->has_stopped ||
	    state_begin_read(owner->deps->state, &kv) != RFS_ERR_OK) {
		owner->is_looking = false;
		return;
	}
	for (size_t i = 0; i < count && owner->unknown[0] == '\0'; i++)
		if (!is_known(&kv, names[i]))
			snprintf(owner->unknown, OBJECT_NAME_BYTES, "%s",
				 names[i]);
	state_end_read(owner->deps->state, &kv);
	if (has_more && count > 0 && owner->unknown[0] == '\0')
		list_after(owner, names[count - 1]);
	else
		read_barrier_pass(owner->read_barrier, NULL, 0, on_fresh,
				  owner);
}

static void list_after(struct owner *owner, const char *after)
{
	char prefix[OBJECT_NAME_BYTES];

	object_name_in(prefix, owner->generation, OBJECT_NAME_CHECKPOINTS);
	bucket_list(owner->deps->bucket, prefix, after, on_listed, owner);
}

/* The newest stored checkpoint. One that is open before it has lost its sender,
 * and would hold the horizon. */
static uint64_t survey_checkpoints(struct owner *owner)
{
	struct catalog_object each = {.id = 0};
	uint64_t newest = 0, open = 0;
	struct kv kv;

	if (state_begin_read(owner->deps->state, &kv) != RFS_ERR_OK)
		return 0;
	while (catalog_next_in(&kv, CATALOG_SET_CHECKPOINTS, &each))
		if (each.life == CATALOG_STORED)
			newest = each.id;
		else if (open == 0)
			open = each.id;
	state_end_read(owner->deps->state, &kv);
	if (open == 0 || open == each.id)
		return newest;
	reach_order(owner->deps, &owner->ruling,
		    &(struct command){.op = COMMAND_OBJECT,
				      .flags = ORDERS_ABANDON,
				      .target = open});
	return owner->looked_after;
}

static void look(struct owner *owner, const struct catalog *catalog)
{
	owner->looks_after = survey_checkpoints(owner);
	if (catalog->mode != CATALOG_EMPTYING &&
	    owner->looks_after == owner->looked_after)
		return;
	owner->is_looking = true;
	owner->look_index = state_applied(owner->deps->state);
	owner->unknown[0] = '\0';
	list_after(owner, "");
}

void owner_tick(struct owner *owner)
{
	const struct objects_deps *deps = owner->deps;
	struct catalog catalog;

	if (!reach_is_current(deps->reach) ||
	    !reach_catalog(deps->reach, &catalog))
		return;
	tell_of_node(owner, &catalog);
	if (owner->is_forking || owner->is_looking ||
	    owner->ruling.is_under_way || !reach_is_good(deps->reach) ||
	    runtime_leader(deps->rt, NULL) != runtime_self(deps->rt))
		return;
	const struct catalog_node *self =
		catalog_node(&catalog, runtime_self(deps->rt));

	owner->generation = catalog.generation;
	if (catalog.lineage != deps->members->lineage)
		fork_generation(owner, "this cluster was rescued or recovered");
	else if (self != NULL && self->home != 0 && self->home != deps->home)
		fork_generation(owner,
				"this node's data_dir was copied or moved");
	else if (reach_leads(deps->reach, &catalog))
		look(owner, &catalog);
}
