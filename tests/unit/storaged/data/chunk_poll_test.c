/* Which answers of its peers let a node delete a chunk, or give one up. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "storaged/data/backfill.h"
#include "storaged/log/checkpoint.h"
#include "storaged/disk/packs.h"
#include "tests/unit/storaged/trio.h"

static struct storaged *asker;

static bool is_applied(struct trio *trio)
{
	for (uint32_t i = 0; i < 3; i++)
		if (state_applied(trio->nodes[i].s.state) < trio->last_index)
			return false;
	return cluster_is_connected(asker->cluster, 1) &&
	       cluster_is_connected(asker->cluster, 2);
}

static bool is_answered(struct trio *trio)
{
	(void)trio;
	return asker->chunk_poll.open_count == 0;
}

static void note_newest(void *newest, uint64_t chunk)
{
	if (chunk > *(uint64_t *)newest)
		*(uint64_t *)newest = chunk;
}

static uint64_t put(struct trio *trio)
{
	uint64_t chunk = 0;

	assert_int_equal(trio_put(trio, 1, "f", "data", 4), RFS_ERR_OK);
	trio_until(trio, is_applied);
	packs_walk(asker->packs, 0, note_newest, &chunk);
	return chunk;
}

static void only_a_chunk_that_a_majority_has_freed_goes(void **state)
{
	struct trio *trio = trio_new(3);

	(void)state;
	asker = &trio->nodes[2].s;
	const uint64_t freed = put(trio);
	const uint64_t used = put(trio);
	const uint64_t later = used + (1000 << 8);
	const uint64_t chunks[] = {freed, used, later};

	assert_int_equal(packs_put(asker->packs, later, "new", 3), RFS_ERR_OK);

	/* The answer of n1 is that of a node that has left. */
	assert_true(chunk_poll_ask(&asker->chunk_poll, chunks, 3));
	asker->chunk_poll.answers[0].node = 9;
	trio_until(trio, is_answered);
	assert_true(packs_has(asker->packs, freed));

	assert_true(chunk_poll_ask(&asker->chunk_poll, chunks, 3));
	trio_until(trio, is_answered);
	assert_false(packs_has(asker->packs, freed));
	assert_true(packs_has(asker->packs, used));
	assert_true(packs_has(asker->packs, later));
	trio_free(trio);
}

static void ask(struct trio *trio, uint64_t chunk)
{
	trio_until(trio, is_answered);
	assert_true(chunk_poll_ask(&asker->chunk_poll, &chunk, 1));
	trio_until(trio, is_answered);
}

static bool has_given_up(struct trio *trio)
{
	(void)trio;
	return packs_least_unwritten(asker->packs) == UINT64_MAX;
}

static bool has_all_again(struct trio *trio)
{
	(void)trio;
	return backfill_is_whole(asker->backfill) &&
	       !backfill_has_work(asker->backfill);
}

static void unwritten_data_goes_once_a_majority_has_synced_it(void **state)
{
	struct trio *trio = trio_new(3);

	(void)state;
	asker = &trio->nodes[2].s;
	checkpoint_stop(asker->checkpoint); /* a base would write the data */
	asker->config.storage.reserve_bytes = UINT64_MAX / 4;
	assert_int_equal(packs_tick(asker->packs, UINT64_MAX / 4, true),
			 RFS_ERR_OK);
	const uint64_t chunk = put(trio);

	assert_int_equal(trio_read(trio, 3, trio_find(trio, 3, "f"), 0, 4),
			 RFS_ERR_OK);
	assert_int_equal(asker->counters.chunks_fetched, 0);
	ask(trio, chunk);
	trio_until(trio, has_given_up);
	assert_false(packs_has(asker->packs, chunk));
	assert_true(packs_is_durable(trio->nodes[0].s.packs, chunk));
	assert_true(packs_is_durable(trio->nodes[1].s.packs, chunk));

	asker->config.storage.reserve_bytes = 0;
	trio_until(trio, has_all_again);
	assert_true(packs_has(asker->packs, chunk));
	trio_free(trio);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_chunk_that_a_majority_has_freed_goes),
		cmocka_unit_test(
			unwritten_data_goes_once_a_majority_has_synced_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
