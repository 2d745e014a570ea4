/* Hands out chunk ids from one range, keeps another in reserve, and remembers
 * those just used up: their last ids may still be on their way into the log. */
#include "storaged/data/chunk_ids.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "storaged/core/command.h"
#include "storaged/log/submit.h"

#define BLOCK_IDS COMMAND_GRANT_MAX
#define LOW_IDS	  256u
/* The leader ends a grant after 24 h. */
#define BLOCK_LIFE_NS (6 * 3600 * NS_PER_SEC)
/* So many failing writes cost few grants. */
#define WASTED_LIFE_NS (30 * NS_PER_SEC)
#define SETTLE_NS      (60 * NS_PER_SEC) /* longer than any write's patience */
#define SETTLING_MAX   64u

struct block {
	uint64_t first;
	uint64_t count; /* 0: none */
	uint64_t used;
	bool has_waste;
	int64_t since_raw_ns; /* granted; of a settling one: used up */
};

struct chunk_ids {
	struct chunk_ids_deps deps;
	struct block current;
	struct block reserve;
	struct block settling[SETTLING_MAX]; /* a ring */
	uint32_t settling_next;
	bool asking;
};

struct chunk_ids *chunk_ids_new(const struct chunk_ids_deps *deps)
{
	struct chunk_ids *ids = calloc(1, sizeof(*ids));

	if (ids)
		ids->deps = *deps;
	return ids;
}

void chunk_ids_free(struct chunk_ids *ids)
{
	free(ids);
}

static void on_granted(void *ctx, enum rfs_err err,
		       const struct machine_result *result)
{
	struct chunk_ids *ids = ctx;
	struct block block = {0};

	ids->asking = false;
	if (err == RFS_ERR_OK)
		err = result->err;
	if (err != RFS_ERR_OK) {
		log_debug("grant: %s", rfs_err_text(err));
		return;
	}
	block.first = result->value;
	block.count = BLOCK_IDS;
	block.since_raw_ns = clock_raw_ns();
	if (ids->current.count == 0)
		ids->current = block;
	else
		ids->reserve = block;
}

void chunk_ids_prepare(struct chunk_ids *ids)
{
	struct command command = {.op = COMMAND_GRANT,
				  .node = runtime_self(ids->deps.rt),
				  .length = BLOCK_IDS};

	if (ids->asking || ids->reserve.count > 0)
		return;
	if (ids->current.count > 0 &&
	    ids->current.count - ids->current.used >= LOW_IDS)
		return;
	ids->asking = true;
	submit_command(ids->deps.submit, &command, on_granted, ids);
}

static void retire(struct chunk_ids *ids, struct block *block)
{
	if (block->count == 0)
		return;
	block->since_raw_ns = clock_raw_ns();
	ids->settling[ids->settling_next++ % SETTLING_MAX] = *block;
	*block = (struct block){0};
}

static bool is_spent(const struct block *block)
{
	return block->used == block->count ||
	       clock_raw_ns() - block->since_raw_ns >
		       (block->has_waste ? WASTED_LIFE_NS : BLOCK_LIFE_NS);
}

void chunk_ids_tick(struct chunk_ids *ids)
{
	if (is_spent(&ids->current)) {
		retire(ids, &ids->current);
		ids->current = ids->reserve;
		ids->reserve = (struct block){0};
	}
}

enum rfs_err chunk_ids_take(struct chunk_ids *ids, uint64_t *chunk)
{
	chunk_ids_tick(ids);
	chunk_ids_prepare(ids);
	struct block *current = &ids->current;

	if (current->count == 0 || is_spent(current))
		return RFS_ERR_BUSY;
	CHECK(current->used < current->count);
	*chunk = current->first + current->used++;
	return RFS_ERR_OK;
}

void chunk_ids_renew(struct chunk_ids *ids, uint64_t chunk)
{
	for (uint32_t i = 0; i < SETTLING_MAX; i++)
		if (chunk - ids->settling[i].first < ids->settling[i].count)
			ids->settling[i].since_raw_ns = clock_raw_ns();
}

void chunk_ids_waste(struct chunk_ids *ids, uint64_t chunk)
{
	if (chunk - ids->current.first < ids->current.count)
		ids->current.has_waste = true;
}

void chunk_ids_outdate(struct chunk_ids *ids)
{
	ids->current.used = ids->current.count;
	ids->reserve.used = ids->reserve.count;
}

void chunk_ids_forget(struct chunk_ids *ids)
{
	retire(ids, &ids->current);
	retire(ids, &ids->reserve);
}

bool chunk_ids_in_use(const struct chunk_ids *ids, uint64_t first)
{
	int64_t now_ns = clock_raw_ns();

	/* One just granted may not have been told to us yet. */
	if (ids->asking ||
	    (ids->current.count && ids->current.first == first) ||
	    (ids->reserve.count && ids->reserve.first == first))
		return true;
	for (uint32_t i = 0; i < SETTLING_MAX; i++) {
		const struct block *block = &ids->settling[i];

		if (block->count && block->first == first &&
		    now_ns - block->since_raw_ns < SETTLE_NS)
			return true;
	}
	return false;
}
