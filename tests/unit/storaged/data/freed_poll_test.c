/* Which answers of its peers let a node delete a chunk. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "storaged/store/packs.h"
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
	return asker->freed_poll.open_count == 0;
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
	assert_true(freed_poll_ask(&asker->freed_poll, chunks, 3));
	asker->freed_poll.answers[0].node = 9;
	trio_until(trio, is_answered);
	assert_true(packs_has(asker->packs, freed));

	assert_true(freed_poll_ask(&asker->freed_poll, chunks, 3));
	trio_until(trio, is_answered);
	assert_false(packs_has(asker->packs, freed));
	assert_true(packs_has(asker->packs, used));
	assert_true(packs_has(asker->packs, later));
	trio_free(trio);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_chunk_that_a_majority_has_freed_goes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
