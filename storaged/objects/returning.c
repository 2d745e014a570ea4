/* Each tick checks all conditions again, and takes the next step. */
#include "storaged/objects/returning.h"

#include "storaged/core/objects/orders.h"
#include "storaged/data/backfill.h"
#include "storaged/log/checkpoint.h"
#include "storaged/log/submit.h"
#include "storaged/store/packs.h"

static void on_told(void *ctx, enum rfs_err err,
		    const struct machine_result *result)
{
	struct returning *returning = ctx;

	(void)err;
	(void)result;
	returning->is_telling = false;
}

/* True: a sync that began after this walk has succeeded. */
static bool sync_after(struct returning *returning, uint64_t walk)
{
	const uint64_t syncs = checkpoint_pack_syncs(returning->checkpoint);

	if (returning->walk == walk && syncs > returning->syncs_before)
		return !packs_must_copy(returning->packs);
	if (checkpoint_is_running(returning->checkpoint))
		return false;
	returning->walk = walk;
	returning->syncs_before = syncs;
	checkpoint_sync_packs(returning->checkpoint);
	return false;
}

void returning_tick(struct returning *returning)
{
	const struct objects_deps *objects = returning->objects;
	const uint32_t self = runtime_self(objects->rt);
	struct catalog catalog;

	if (returning->is_telling || !reach_catalog(objects->reach, &catalog) ||
	    catalog.mode != CATALOG_RETURNING)
		return;
	const struct catalog_node *node = catalog_node(&catalog, self);
	const uint64_t walk =
		backfill_found_all(returning->backfill, catalog.mode_index);

	if ((node != NULL && node->has_returned) || walk == 0 ||
	    !sync_after(returning, walk))
		return;
	const struct command command = {.op = COMMAND_CATALOG,
					.flags = ORDERS_RETURNED,
					.target = catalog.generation,
					.node = self,
					.offset = catalog.mode_index};

	returning->is_telling = true;
	submit_command(objects->submit, &command, on_told, returning);
}
