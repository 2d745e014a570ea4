/* Probes for the last byte of each object. */
#include "storaged/objects/object_scrub.h"

#include <inttypes.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "proto/object_name.h"
#include "storaged/core/objects/commands.h"
#include "storaged/log/submit.h"
#include "storaged/store/state.h"

#define LOOKS_MAX 256u /* records at a time */

static void on_probed(void *ctx, enum rfs_err err, struct loan got)
{
	struct object_scrub *scrub = ctx;

	(void)got;
	scrub->is_probing = false;
	if (scrub->has_stopped ||
	    !store_probe_is_good(scrub->deps->store_probe) ||
	    (err != RFS_ERR_NOENT && err != RFS_ERR_CORRUPT))
		return;
	log_warn("object store: object %" PRIu64 " is missing or cut off",
		 scrub->probed.id);
	submit_once(scrub->deps->submit, &scrub->marking,
		    &(struct command){.op = COMMAND_OBJECT,
				      .flags = OBJECT_OP_DAMAGED,
				      .target = scrub->probed.id});
}

static void probe(struct object_scrub *scrub)
{
	const struct objects_deps *deps = scrub->deps;
	struct catalog_object *object = &scrub->probed;
	char name[OBJECT_NAME_BYTES];
	bool is_found = false;
	struct kv kv;

	if (scrub->is_probing || scrub->marking.is_under_way ||
	    (object->id == 0 && clock_raw_ns() < scrub->pass_raw_ns) ||
	    state_begin_read(deps->state, &kv) != RFS_ERR_OK)
		return;
	if (object->id == 0)
		scrub->pass_raw_ns =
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
	scrub->is_probing = true;
	object_name_of(name, object->generation,
		       object->kind == CATALOG_CHECKPOINT, object->id,
		       object->salt);
	bucket_get(deps->bucket, name, object->bytes - 1, 1, on_probed, scrub);
}

void object_scrub_tick(struct object_scrub *scrub)
{
	struct catalog catalog;

	if (store_probe_leads(scrub->deps->store_probe, &catalog) &&
	    catalog.mode == CATALOG_ON)
		probe(scrub);
}

void object_scrub_hurry(struct object_scrub *scrub)
{
	struct catalog catalog;

	if (!store_probe_leads(scrub->deps->store_probe, &catalog))
		return;
	scrub->pass_raw_ns = 0;
}
