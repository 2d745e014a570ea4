/* Orders enter storaged where its control socket would pass them on. */
#include "tests/sim/files/fsobjects.h"

#include <inttypes.h>

#include "common/check.h"
#include "proto/object_name.h"
#include "storaged/core/objects/commands.h"
#include "storaged/core/record/chunkmap.h"
#include "storaged/data/fetch.h"
#include "storaged/storaged.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/objectstore.h"
#include "tests/sim/daemon/port.h"
#include "tests/sim/files/fskeeper.h"

#define DETOUR_TRIES_MAX 40u /* one in a second */

/* A seed has a process of its own. */
static struct {
	struct fsorder *order;
	struct node *node; /* has a wrong bucket; NULL: none does */
	uint32_t tries;
} detour;

static struct fskeeper *keeper; /* only with roles */

static void mislead(struct node *node)
{
	detour.node = node;
	objectstore_mislead(node ? 1u << node->index : 0);
}

/* 0: no chunk in use lies in a sound object. */
static uint64_t find_stored_chunk(struct kv *kv, struct query_chunk *record)
{
	struct catalog_object object = {.id = 0};
	uint64_t chunks[CATALOG_CHUNKS_MAX];
	char name[OBJECT_NAME_BYTES];

	while (catalog_next_object(kv, &object)) {
		const uint32_t count = catalog_contents(kv, object.id, chunks);

		object_name_of(name, object.generation, false, object.id,
			       object.salt);
		if (object.live_bytes == 0 || !objectstore_is_sound(name))
			continue;
		for (uint32_t i = 0; i < count; i++)
			if (chunkmap_chunk(kv, chunks[i], record) == RFS_ERR_OK)
				return chunks[i];
	}
	return 0;
}

static void on_fetched(void *ctx, enum rfs_err err, const uint8_t *data,
		       uint32_t bytes)
{
	(void)ctx;
	(void)data;
	(void)bytes;
	if (err == RFS_ERR_OK)
		mislead(NULL);
}

static void try_detour(void *ctx)
{
	struct node *node = ctx;
	struct query_chunk record;
	struct kv kv;

	fsorder_begin_read(detour.order, &kv);
	const uint64_t chunk = find_stored_chunk(&kv, &record);

	fsorder_end_read(detour.order);
	if (chunk == 0)
		mislead(NULL);
	else if (++detour.tries > DETOUR_TRIES_MAX)
		world_violate(node->world, node->index + 1, "object-detour",
			      "chunk %016" PRIx64 " cannot be fetched", chunk);
	else
		fetch_for_reader(daemon_of(node)->storaged->fetch, chunk,
				 record.sha256, record.bytes, on_fetched, NULL);
}

static void give_order(void *ctx)
{
	struct node *node = ctx;
	struct storaged *s = daemon_of(node)->storaged;
	const bool on =
		node->world->faults_on && world_chance(node->world, 0.93);

	objects_control_answer(&s->objects_control, NULL,
			       on ? DISTRIBUTED_FS__OBJECTS_ORDER__OBJECTS_ON
				  : DISTRIBUTED_FS__OBJECTS_ORDER__OBJECTS_OFF,
			       false);
}

static void operate(void *ctx)
{
	struct world *world = ctx;
	struct node *node =
		&world->nodes[world_between(world, 0, world->node_count - 1)];

	if (!world->faults_on && detour.node != NULL) {
		if (port_node_is_up(world, detour.node->index))
			task_post(daemon_of(detour.node)->task, 0, try_detour,
				  detour.node);
		task_post_outside(world, NS_PER_SEC, operate, world);
		return;
	}
	if (world->faults_on && world_chance(world, 0.1))
		mislead(detour.node ? NULL : node);
	if (keeper && !world->faults_on)
		fskeeper_advance(keeper);
	/* A keep-all node must get all chunks while the store is still on. */
	const bool waits =
		keeper && !world->faults_on && !fskeeper_is_done(keeper);

	if (!waits && port_node_is_up(world, node->index))
		task_post(daemon_of(node)->task, 0, give_order, node);
	task_post_outside(world,
			  waits ? NS_PER_SEC / 4
				: world_exponential(world, 3 * NS_PER_SEC),
			  operate, world);
}

/* A full bucket may take from a checkpoint what is no longer in use. */
static bool may_lose(struct world *world, struct kv *kv,
		     const struct catalog_object *checkpoint,
		     const struct catalog_object *object)
{
	uint64_t chunks[CATALOG_CHUNKS_MAX];
	const uint32_t count = catalog_contents(kv, object->id, chunks);
	struct query_chunk record;

	for (uint32_t i = 0; i < count; i++)
		if (chunkmap_chunk(kv, chunks[i], &record) == RFS_ERR_OK)
			return false;
	world_trace(world, 0, "checkpoint %" PRIu64 " loses object %" PRIu64,
		    checkpoint->id, object->id);
	return checkpoint->life == CATALOG_STORED &&
	       objectstore_refused_after(checkpoint->id);
}

static void check_deletion(void *ctx, const char *name)
{
	struct catalog_object object, kept = {.id = 0};
	struct fsorder *order = ctx;
	struct world *world = fsorder_world(order);
	struct catalog catalog;
	uint64_t id, salt;
	struct kv kv;

	fsorder_begin_read(order, &kv);
	CHECK(catalog_load(&kv, &catalog) == RFS_ERR_OK);
	if (object_name_parse(name, &id, &salt) &&
	    catalog_object(&kv, id, &object) == RFS_ERR_OK) {
		world_cover(world, COVER_OBJECTS_DELETED);
		if (object.life != CATALOG_DEAD)
			world_violate(world, 0, "object-kept",
				      "%s is deleted alive", name);
		while (catalog.mode != CATALOG_EMPTYING &&
		       catalog_next_in(&kv, CATALOG_SET_CHECKPOINTS, &kept))
			if (object.id < kept.covers &&
			    kept.covers < object.dead_index &&
			    !may_lose(world, &kv, &kept, &object))
				world_violate(world, 0, "object-early",
					      "checkpoint %" PRIu64 " needs %s",
					      kept.id, name);
	}
	fsorder_end_read(order);
}

void fsobjects_start(struct world *world, struct fsorder *order)
{
	detour.order = order;
	if (world->options.has_roles)
		keeper = fskeeper_new(order);
	objectstore_on_delete(check_deletion, order);
	task_post_outside(world, NS_PER_SEC, operate, world);
}

bool fsobjects_are_off(struct fsorder *order)
{
	struct catalog catalog;
	struct kv kv;

	fsorder_begin_read(order, &kv);
	CHECK(catalog_load(&kv, &catalog) == RFS_ERR_OK);
	fsorder_end_read(order);
	return catalog.mode == CATALOG_OFF &&
	       (!keeper || fskeeper_is_done(keeper));
}
