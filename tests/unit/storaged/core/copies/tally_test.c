/* Counts of copies, and the verdict on a removal. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "storaged/core/copies/tally.h"

#define FREE_CHUNK 99u

static const uint64_t five[] = {5}, five_six[] = {5, 6, FREE_CHUNK};

static bool is_in_use(void *ctx, uint64_t chunk)
{
	(void)ctx;
	return chunk != FREE_CHUNK;
}

static struct tally three_sound_nodes(void)
{
	struct tally tally = {.count = 3, .needs_nodes = is_in_use};

	for (uint32_t i = 0; i < tally.count; i++)
		tally.nodes[i] = (struct tally_node){.id = i + 1,
						     .is_voter = true,
						     .answers = true,
						     .is_complete = true};
	return tally;
}

static enum tally_verdict on_first(const struct tally *tally)
{
	return tally_judge_removal(tally, 1).verdict;
}

static void each_chunk_in_use_is_counted_once(void **state)
{
	struct tally tally = three_sound_nodes();
	uint64_t chunks[TALLY_NODES_MAX + 1];

	(void)state;
	tally.nodes[0].bad = (struct tally_list){five, 1};
	tally.nodes[1].bad = (struct tally_list){five_six, 3};
	tally_count(&tally, chunks);
	assert_true(chunks[0] == 0 && chunks[1] == 1 && chunks[2] == 1);
	tally.nodes[0].lost = tally.nodes[0].bad;
	assert_int_equal(tally_copies(&tally, 5), 0);
}

static void a_node_that_answers_leaves_a_verified_majority(void **state)
{
	struct tally tally = three_sound_nodes();

	(void)state;
	assert_int_equal(on_first(&tally), TALLY_MAY_LEAVE);
	tally.nodes[2].is_working = true;
	assert_int_equal(on_first(&tally), TALLY_WAIT);
	tally.nodes[2].is_working = tally.nodes[2].is_complete = false;
	assert_int_equal(on_first(&tally), TALLY_MUST_STAY);
	tally.nodes[2].is_complete = true;
	tally.nodes[2].bad = (struct tally_list){five, 1};
	assert_int_equal(on_first(&tally), TALLY_MUST_STAY);
	assert_false(tally_is_last_copy(&tally, 1, 5));
	tally.nodes[2].lost = tally.nodes[2].bad;
	assert_int_equal(on_first(&tally), TALLY_MAY_LEAVE);
}

static void a_silent_node_stays_only_for_a_last_copy(void **state)
{
	struct tally tally = three_sound_nodes();

	(void)state;
	tally.nodes[0].answers = false;
	tally.nodes[2].bad = (struct tally_list){five_six, 3};
	assert_int_equal(on_first(&tally), TALLY_MAY_LEAVE);
	tally.nodes[1].bad = (struct tally_list){five, 1};
	assert_int_equal(on_first(&tally), TALLY_MUST_STAY);
	assert_int_equal(tally_judge_removal(&tally, 1).last_count, 1);
	assert_true(tally_is_last_copy(&tally, 1, 5));
	assert_false(tally_is_last_copy(&tally, 1, 6));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_chunk_in_use_is_counted_once),
		cmocka_unit_test(
			a_node_that_answers_leaves_a_verified_majority),
		cmocka_unit_test(a_silent_node_stays_only_for_a_last_copy),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
