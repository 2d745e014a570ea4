/* Homes, pins, forks and the horizon. */
#include "storaged/objects/generation.h"

#include <stdio.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "storaged/core/objects/commands.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/peer/members.h"
#include "storaged/log/read_barrier.h"
#include "storaged/store/state.h"

/* --- this node --- */

static void tell_of_node(struct generation *gen, const struct catalog *catalog)
{
	const struct objects_deps *deps = gen->deps;
	const uint64_t held = chunk_gc_held_index(gen->chunk_gc);
	const uint64_t pin = held == UINT64_MAX ? 0 : held;
	uint8_t ids[MEMBER_IDS_BYTES];
	struct command command = {
		.op = COMMAND_CATALOG,
		.target = catalog->generation,
		.node = runtime_self(deps->rt),
		.data = store_probe_member_ids(deps, ids),
	};
	const struct catalog_node *node = catalog_node(catalog, command.node);

	if (pin != (node ? node->pin_index : 0) ||
	    (pin && clock_raw_ns() - gen->pinned_raw_ns > CATALOG_PIN_NS / 5)) {
		command.flags = CATALOG_OP_PIN;
		command.offset = pin;
		command.length = state_applied(deps->state);
		if (submit_once(deps->submit, &gen->node_command, &command))
			gen->pinned_raw_ns = clock_raw_ns();
	} else if (node == NULL || node->home == 0) {
		command.flags = CATALOG_OP_HOME;
		command.offset = deps->home;
		submit_once(deps->submit, &gen->node_command, &command);
	}
}

/* --- forks --- */

static void on_founded(void *ctx, enum rfs_err err)
{
	struct generation *gen = ctx;

	gen->state = GENERATION_IDLE;
	if (err == RFS_ERR_OK && !gen->has_stopped)
		submit_once(gen->deps->submit, &gen->leader_command,
			    &(struct command){
				    .op = COMMAND_CATALOG,
				    .flags = CATALOG_OP_FORK,
				    .target = gen->generation,
				    .length = gen->next_generation,
				    .offset = gen->deps->members->lineage,
			    });
}

static void fork_generation(struct generation *gen, const char *why)
{
	if (gen->next_generation == 0 ||
	    gen->next_generation == gen->generation) {
		gen->next_generation = store_probe_new_generation();
		log_warn("object store: %s; the objects so far are kept for "
			 "another cluster: see \"raftfs objects adopt\"",
			 why);
	}
	gen->state = GENERATION_FORKING;
	store_probe_found(gen->deps->store_probe, gen->next_generation,
			  on_founded, gen);
}

/* --- the look at the checkpoints --- */

static void on_fresh(void *ctx, enum rfs_err err)
{
	struct generation *gen = ctx;
	struct catalog catalog;

	gen->state = GENERATION_IDLE;
	if (err != RFS_ERR_OK || gen->has_stopped ||
	    !store_probe_leads(gen->deps->store_probe, &catalog) ||
	    catalog.generation != gen->generation)
		return;
	/* A name may have been deleted or begun while it was listed. So only
	 * one that is unknown in two looks counts. */
	const bool is_confirmed = strcmp(gen->suspect, gen->unknown) == 0;

	strcpy(gen->suspect, gen->unknown);
	if (gen->unknown[0] != '\0') {
		if (is_confirmed)
			fork_generation(gen, "a copy of this cluster stores "
					     "checkpoints in its folder");
	} else if (submit_once(gen->deps->submit, &gen->leader_command,
			       &(struct command){.op = COMMAND_CATALOG,
						 .flags = CATALOG_OP_HORIZON,
						 .target = gen->generation,
						 .offset = gen->look_index})) {
		gen->looked_after = gen->looks_after;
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

static void list_after(struct generation *gen, const char *after);

static void on_listed(void *ctx, enum rfs_err err, char *const *names,
		      size_t count, bool has_more)
{
	struct generation *gen = ctx;
	struct kv kv;

	if (err != RFS_ERR_OK || gen->has_stopped ||
	    state_begin_read(gen->deps->state, &kv) != RFS_ERR_OK) {
		gen->state = GENERATION_IDLE;
		return;
	}
	for (size_t i = 0; i < count && gen->unknown[0] == '\0'; i++)
		if (!is_known(&kv, names[i]))
			snprintf(gen->unknown, OBJECT_NAME_BYTES, "%s",
				 names[i]);
	state_end_read(gen->deps->state, &kv);
	if (has_more && count > 0 && gen->unknown[0] == '\0')
		list_after(gen, names[count - 1]);
	else
		read_barrier_pass(gen->read_barrier, NULL, 0, on_fresh, gen);
}

static void list_after(struct generation *gen, const char *after)
{
	char prefix[OBJECT_NAME_BYTES];

	object_name_in(prefix, gen->generation, OBJECT_NAME_CHECKPOINTS);
	bucket_list(gen->deps->bucket, prefix, after, on_listed, gen);
}

/* The newest stored checkpoint. One that is open before it has lost its sender,
 * and would hold the horizon. */
static uint64_t survey_checkpoints(struct generation *gen)
{
	struct catalog_object each = {.id = 0};
	uint64_t newest = 0, open = 0;
	struct kv kv;

	if (state_begin_read(gen->deps->state, &kv) != RFS_ERR_OK)
		return 0;
	while (catalog_next_in(&kv, CATALOG_SET_CHECKPOINTS, &each))
		if (each.life == CATALOG_STORED)
			newest = each.id;
		else if (open == 0)
			open = each.id;
	state_end_read(gen->deps->state, &kv);
	if (open == 0 || open == each.id)
		return newest;
	submit_once(gen->deps->submit, &gen->leader_command,
		    &(struct command){.op = COMMAND_OBJECT,
				      .flags = OBJECT_OP_ABANDON,
				      .target = open});
	return gen->looked_after;
}

static void look(struct generation *gen, const struct catalog *catalog)
{
	gen->looks_after = survey_checkpoints(gen);
	if (catalog->mode != CATALOG_EMPTYING &&
	    gen->looks_after == gen->looked_after)
		return;
	gen->state = GENERATION_LISTING;
	gen->look_index = state_applied(gen->deps->state);
	gen->unknown[0] = '\0';
	list_after(gen, "");
}

void generation_tick(struct generation *gen)
{
	const struct objects_deps *deps = gen->deps;
	struct catalog catalog;

	if (!store_probe_is_current(deps->store_probe) ||
	    !store_probe_catalog(deps->store_probe, &catalog))
		return;
	tell_of_node(gen, &catalog);
	if (gen->state != GENERATION_IDLE || gen->leader_command.is_under_way ||
	    !store_probe_is_good(deps->store_probe) ||
	    runtime_leader(deps->rt, NULL) != runtime_self(deps->rt))
		return;
	const struct catalog_node *self =
		catalog_node(&catalog, runtime_self(deps->rt));

	gen->generation = catalog.generation;
	if (catalog.lineage != deps->members->lineage)
		fork_generation(gen, "this cluster was rescued or recovered");
	else if (self != NULL && self->home != 0 && self->home != deps->home)
		fork_generation(gen,
				"this node's data_dir was copied or moved");
	else if (store_probe_leads(deps->store_probe, &catalog))
		look(gen, &catalog);
}
