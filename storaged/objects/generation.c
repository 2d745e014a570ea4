/* Homes, pins, forks and the horizon. */
#include "storaged/objects/generation.h"

#include <stdio.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "proto/archive.h"
#include "storaged/counters.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/log/read_barrier.h"
#include "storaged/objects/archiver.h"
#include "storaged/peer/members.h"
#include "storaged/disk/state.h"

/* --- this node --- */

static void tell_of_node(struct generation *gen, const struct catalog *catalog)
{
	const struct objects_deps *deps = gen->deps;
	const uint64_t held = chunk_gc_held_index(gen->chunk_gc);
	uint8_t ids[MEMBER_IDS_BYTES];
	const struct catalog_pin pin = {
		.generation = catalog->generation,
		.node = runtime_self(deps->rt),
		.pin_index = held == UINT64_MAX ? 0 : held,
		.applied_index = state_applied(deps->state),
		.member_ids = store_probe_member_ids(deps, ids),
	};
	const struct catalog_node *node = catalog_node(catalog, pin.node);

	if (pin.pin_index != (node ? node->pin_index : 0) ||
	    (pin.pin_index != 0 &&
	     clock_raw_ns() - gen->pinned_raw_ns > CATALOG_PIN_NS / 5)) {
		const struct command command = catalog_pin_command(&pin);

		if (submit_once(deps->submit, &gen->node_command, &command))
			gen->pinned_raw_ns = clock_raw_ns();
	} else if (node == NULL || node->home == 0) {
		const struct command command =
			catalog_home_command(&(struct catalog_home){
				.generation = catalog->generation,
				.node = pin.node,
				.home = deps->home,
				.member_ids = pin.member_ids,
			});

		submit_once(deps->submit, &gen->node_command, &command);
	}
}

/* --- forks --- */

static void on_founded(void *ctx, enum rfs_err err)
{
	struct generation *gen = ctx;
	const struct command command =
		catalog_fork_command(&(struct catalog_fork){
			.generation = gen->generation,
			.new_generation = gen->next_generation,
			.lineage = gen->deps->members->lineage,
		});

	gen->state = GENERATION_IDLE;
	if (err == RFS_ERR_OK && !gen->has_stopped)
		submit_once(gen->deps->submit, &gen->leader_command, &command);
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

static void move_horizon(struct generation *gen, const struct catalog *catalog)
{
	const struct command command = catalog_horizon_command(&gen->order);
	const struct catalog_object *newest = &gen->stored.newest;

	if (!submit_once(gen->deps->submit, &gen->leader_command, &command))
		return;
	gen->looked_after = newest->id;
	if (gen->order.op == CATALOG_OP_THIN)
		log_warn("object store: it refuses checkpoints; all but the "
			 "newest are deleted to make room");
	else if (gen->order.op == CATALOG_OP_RELEASE && newest->id != 0 &&
		 catalog->horizon <= newest->covers)
		log_warn("object store: it refuses checkpoints; the newest one "
			 "loses the data that was changed or removed since");
}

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
	if (gen->unknown[0] == '\0')
		move_horizon(gen, &catalog);
	else if (is_confirmed)
		fork_generation(gen, "a copy of this cluster stores "
				     "checkpoints in its folder");
}

static void list_after(struct generation *gen, const char *after);

static void end_listing(struct generation *gen)
{
	read_barrier_pass(gen->read_barrier, NULL, 0, on_fresh, gen);
}

/* An earlier checkpoint of this cluster is older than those that are kept, in
 * the log's time too. A copy that stored one so early would have been seen
 * before the horizon passed it. */
static bool has_come_back(const struct generation *gen, struct bytes manifest)
{
	struct archive archive;

	return archive_decode(manifest, &archive) == RFS_ERR_OK &&
	       (gen->stored.count == 0 ||
		archive.ts_ns <= gen->stored.oldest.ts_ns);
}

static void on_manifest(void *ctx, enum rfs_err err, struct loan got)
{
	struct generation *gen = ctx;
	char name[OBJECT_NAME_BYTES];

	if (gen->has_stopped ||
	    (err && err != RFS_ERR_NOENT && err != RFS_ERR_CORRUPT)) {
		gen->state = GENERATION_IDLE;
	} else if (err == RFS_ERR_NOENT ||
		   (err == RFS_ERR_OK && has_come_back(gen, got.data))) {
		strcpy(name, gen->unknown);
		gen->unknown[0] = '\0';
		list_after(gen, name);
	} else {
		end_listing(gen);
	}
}

enum origin {
	ORIGIN_HARMLESS,
	ORIGIN_COPY,
	ORIGIN_IN_MANIFEST, /* a copy, or a backup of the bucket */
};

static enum origin origin_of(const struct generation *gen, struct kv *kv,
			     const char *name)
{
	struct catalog_object object;
	uint64_t id, salt;

	if (!object_name_parse(name, &id, &salt) ||
	    (catalog_object(kv, id, &object) == RFS_ERR_OK &&
	     object.salt == salt))
		return ORIGIN_HARMLESS;
	if (id > gen->horizon)
		return ORIGIN_COPY;
	return strcmp(strrchr(name, '/') + 1, ARCHIVE_MANIFEST) == 0
		       ? ORIGIN_IN_MANIFEST
		       : ORIGIN_HARMLESS;
}

static void on_listed(void *ctx, enum rfs_err err, char *const *names,
		      size_t count, bool has_more)
{
	struct generation *gen = ctx;
	enum origin origin = ORIGIN_HARMLESS;
	size_t seen = 0;
	struct kv kv;

	if (err != RFS_ERR_OK || gen->has_stopped ||
	    state_begin_read(gen->deps->state, &kv) != RFS_ERR_OK) {
		gen->state = GENERATION_IDLE;
		return;
	}
	while (seen < count && origin == ORIGIN_HARMLESS)
		origin = origin_of(gen, &kv, names[seen++]);
	state_end_read(gen->deps->state, &kv);
	if (origin != ORIGIN_HARMLESS)
		snprintf(gen->unknown, OBJECT_NAME_BYTES, "%s",
			 names[seen - 1]);
	if (origin == ORIGIN_IN_MANIFEST)
		bucket_get(gen->deps->bucket, gen->unknown, 0,
			   ARCHIVE_MANIFEST_BYTES, on_manifest, gen);
	else if (origin == ORIGIN_HARMLESS && has_more && count > 0)
		list_after(gen, names[count - 1]);
	else
		end_listing(gen);
}

static void list_after(struct generation *gen, const char *after)
{
	char prefix[OBJECT_NAME_BYTES];

	object_name_in(prefix, gen->generation, OBJECT_NAME_CHECKPOINTS);
	bucket_list(gen->deps->bucket, prefix, after, on_listed, gen);
}

/* Fills gen->stored. An open checkpoint that is not the last has lost its
 * sender, and would hold the horizon. False: try again later. */
static bool survey_checkpoints(struct generation *gen,
			       const struct catalog *catalog)
{
	struct catalog_object each = {.id = 0};
	uint64_t open = 0;
	struct kv kv;

	if (state_begin_read(gen->deps->state, &kv) != RFS_ERR_OK)
		return false;
	gen->stored = catalog_checkpoints(&kv, catalog);
	while (catalog_next_in(&kv, CATALOG_SET_CHECKPOINTS, &each))
		if (each.life == CATALOG_OPEN && open == 0)
			open = each.id;
	state_end_read(gen->deps->state, &kv);
	if (open == 0 || open == each.id)
		return true;
	submit_once(gen->deps->submit, &gen->leader_command,
		    &(struct command){.op = COMMAND_OBJECT,
				      .flags = OBJECT_OP_ABANDON,
				      .target = open});
	return false;
}

/* A full bucket gives up more after each refused checkpoint, unless deletions
 * went on since the refusal before: they may make enough room. */
static bool must_make_room(struct generation *gen)
{
	const int64_t full_raw_ns = archiver_full_raw_ns(gen->archiver);
	const uint64_t deleted = gen->deps->counters->deleted_objects;
	const bool is_idle = deleted == gen->deleted_objects;

	if (full_raw_ns == 0 || full_raw_ns == gen->full_raw_ns)
		return false;
	gen->full_raw_ns = full_raw_ns;
	gen->deleted_objects = deleted;
	return is_idle || gen->stored.count > 1;
}

static void look(struct generation *gen, const struct catalog *catalog)
{
	if (!survey_checkpoints(gen, catalog))
		return;
	gen->order = (struct catalog_horizon){
		.op = CATALOG_OP_HORIZON,
		.generation = gen->generation,
		.look_index = state_applied(gen->deps->state),
	};
	if (must_make_room(gen)) {
		gen->order.op = gen->stored.count > 1 ? CATALOG_OP_THIN
						      : CATALOG_OP_RELEASE;
		gen->order.newest_id = gen->stored.newest.id;
	} else if (catalog->mode != CATALOG_EMPTYING &&
		   gen->stored.newest.id == gen->looked_after &&
		   gen->suspect[0] == '\0') {
		return;
	}
	gen->state = GENERATION_LISTING;
	gen->horizon = catalog->horizon;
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
