/* Each tick checks all conditions again, and takes the next step. */
#include "storaged/objects/drain.h"

#include "storaged/copies/chunk_scrub.h"
#include "storaged/core/objects/commands.h"
#include "storaged/data/backfill.h"
#include "storaged/log/checkpoint.h"
#include "storaged/log/submit.h"
#include "storaged/disk/packs.h"

static void on_told(void *ctx, enum rfs_err err,
		    const struct machine_result *result)
{
	struct drain *drain = ctx;

	(void)err;
	(void)result;
	drain->is_telling = false;
}

/* True: a sync that began after this walk has succeeded. */
static bool sync_after(struct drain *drain, uint64_t walk)
{
	const uint64_t syncs = checkpoint_pack_syncs(drain->checkpoint);

	if (drain->walk == walk && syncs > drain->syncs_before)
		return !packs_block_checkpoints(drain->packs);
	if (checkpoint_is_running(drain->checkpoint))
		return false;
	drain->walk = walk;
	drain->syncs_before = syncs;
	checkpoint_sync_packs(drain->checkpoint);
	return false;
}

/* A file that is present is no evidence: the store may have the only sound
 * copy. */
static bool has_verified(struct drain *drain, uint64_t mode_index)
{
	if (drain->verified_mode_index != mode_index) {
		drain->verified_mode_index = mode_index;
		chunk_scrub_verify(drain->scrub,
				   DISTRIBUTED_FS__VERIFY_DEPTH__VERIFY_RECENT);
	}
	if (chunk_scrub_is_working(drain->scrub))
		return false;
	if (!chunk_scrub_is_complete(drain->scrub))
		drain->verified_mode_index = 0;
	return drain->verified_mode_index != 0;
}

void drain_tick(struct drain *drain)
{
	const struct objects_deps *objects = drain->objects;
	const uint32_t self = runtime_self(objects->rt);
	struct catalog catalog;

	if (drain->is_telling ||
	    !store_probe_catalog(objects->store_probe, &catalog) ||
	    catalog.mode != CATALOG_RETURNING)
		return;
	const struct catalog_node *node = catalog_node(&catalog, self);
	const uint64_t walk =
		backfill_found_all(drain->backfill, catalog.mode_index);

	if ((node != NULL && node->has_returned) || walk == 0 ||
	    !has_verified(drain, catalog.mode_index) ||
	    !sync_after(drain, walk))
		return;
	const struct command command =
		catalog_step_command(&(struct catalog_step){
			.op = CATALOG_OP_RETURNED,
			.generation = catalog.generation,
			.mode_index = catalog.mode_index,
			.node = self,
		});

	drain->is_telling = true;
	submit_command(objects->submit, &command, on_told, drain);
}
