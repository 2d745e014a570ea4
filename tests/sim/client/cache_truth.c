/* Follows the file delegations through the log, and judges reads. */
#include "tests/sim/client/cache_truth.h"

#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "storaged/core/session/hold_records.h"
#include "tests/unit/storaged/memkv.h"

/* --- delegations --- */

static uint64_t find_holder(struct kv *kv, uint64_t ino)
{
	struct hold hold = {.number = 0};

	while (ino != 0 && hold_records_next(kv, &hold))
		if (hold.of_files && hold.session != HOLD_ENDED &&
		    hold_records_overlap(kv, hold.number,
					 &(struct hold_run){ino, ino}))
			return hold.session;
	return 0;
}

/* The end of the holder's session counts as a break. */
static void follow(struct cache_truth *truth, struct cache_truth_file *file,
		   const struct machine_result *result)
{
	const uint64_t before = file->holder;

	file->holder = find_holder(&truth->kv, file->ino);
	if (file->holder != 0)
		file->loser = 0;
	if (before == 0 || before == file->holder ||
	    (result->op == COMMAND_LEASE_RETURN && result->session == before))
		return;
	if (result->op == COMMAND_LEASE_BREAK)
		world_cover(truth->world, COVER_CACHE_BREAKS);
	file->loser = before;
	file->break_count++;
	for (uint32_t cell = 0; cell < CACHE_CELLS; cell++)
		file->cells[cell].shown = 0;
}

static void on_applied(void *ctx, const struct machine_entry *entry)
{
	struct cache_truth *truth = ctx;
	struct machine_entry part = *entry;
	struct machine_effects effects;
	struct machine_result result;

	if (entry->index <= truth->index)
		return;
	do {
		CHECK(machine_apply(truth->machine, &truth->kv, &part, &result,
				    &effects) == RFS_ERR_OK);
		part.part = effects.next_part;
		part.part_at = effects.next_at;
	} while (part.part != 0);
	truth->index = entry->index;
	world_trace(truth->world, 0, "entry %ju: op %d of session %ju: %s",
		    (uintmax_t)entry->index, result.op,
		    (uintmax_t)result.session, rfs_err_name(result.err));
	for (uint32_t i = 0; i < CACHE_FILES; i++)
		follow(truth, &truth->files[i], &result);
	truth->applied(truth->ctx, &result);
}

void cache_truth_start(struct cache_truth *truth, struct world *world)
{
	truth->world = world;
	memkv_begin(memkv_new_plain(), &truth->kv);
	CHECK(machine_new(&truth->machine) == RFS_ERR_OK);
	port_node_on_apply(world, on_applied, truth);
}

/* --- cells --- */

/* The number, then bytes that depend on it and on their place. 0: a hole. */
static void fill(uint8_t *data, uint32_t cell, uint32_t number)
{
	memcpy(data, &number, sizeof(number));
	for (size_t i = sizeof(number); i < CACHE_CELL_BYTES; i++)
		data[i] = number != 0 ? (uint8_t)(number + cell + i) : 0;
}

void cache_truth_write(struct cache_truth_file *file, uint32_t cell,
		       uint8_t *data)
{
	fill(data, cell, ++file->cells[cell].written);
}

void cache_truth_synced(struct cache_truth_file *file, uint32_t stripe)
{
	struct cache_cell *cells = &file->cells[stripe * CACHE_STRIPE_CELLS];

	for (uint32_t i = 0; i < CACHE_STRIPE_CELLS; i++)
		cells[i].durable = cells[i].written;
}

/* The invariant that this number in this cell violates, or NULL. */
static const char *judge(const struct cache_truth_file *file,
			 const struct cache_read *read, uint32_t cell,
			 uint32_t number)
{
	const struct cache_cell *before = &read->before.cells[cell];
	uint8_t whole[CACHE_CELL_BYTES];

	fill(whole, cell, number);
	if (number > file->cells[cell].written ||
	    memcmp(whole, &read->data[cell * CACHE_CELL_BYTES],
		   sizeof(whole)) != 0)
		return "phantom";
	if (cell / CACHE_STRIPE_CELLS == read->stripe)
		return number != before->written ? "own-write" : NULL;
	if (number < before->durable)
		return "durable";
	if (number < before->shown &&
	    file->break_count == read->before.break_count)
		return "unseen";
	return NULL;
}

void cache_truth_check(struct world *world, struct cache_truth_file *file,
		       const struct cache_read *read)
{
	bool follows = false;

	for (uint32_t cell = 0; cell < CACHE_CELLS; cell++) {
		const struct cache_cell *before = &read->before.cells[cell];
		const bool is_own = cell / CACHE_STRIPE_CELLS == read->stripe;
		struct cache_cell *now = &file->cells[cell];
		uint32_t number;

		memcpy(&number, &read->data[cell * CACHE_CELL_BYTES],
		       sizeof(number));
		const char *invariant = judge(file, read, cell, number);

		if (invariant != NULL)
			world_violate(world, 0, invariant,
				      "mount%u reads write %u in cell %u of "
				      "inode %ju; written %u, shown %u, "
				      "durable %u",
				      read->stripe, number, cell,
				      (uintmax_t)file->ino, now->written,
				      before->shown, before->durable);
		follows |= !is_own && before->shown > before->durable;
		if (is_own && read->is_overlaid)
			now->shown = number;
		else
			now->durable = MAX(now->durable, number);
	}
	if (follows)
		world_cover(world, COVER_CACHE_FOLLOWED);
}
