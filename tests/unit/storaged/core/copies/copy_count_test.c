/* Counts of copies, and the verdict on a removal. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "storaged/core/copies/copy_count.h"

#define FREE_CHUNK 99u

static const uint64_t five[] = {5}, five_six[] = {5, 6, FREE_CHUNK};

static bool is_in_use(void *ctx, uint64_t chunk)
{
	(void)ctx;
	return chunk != FREE_CHUNK;
}

static struct copy_count three_sound_nodes(void)
{
	struct copy_count copy_count = {.count = 3, .needs_nodes = is_in_use};

	for (uint32_t i = 0; i < copy_count.count; i++)
		copy_count.nodes[i] =
			(struct copy_count_node){.id = i + 1,
						 .is_voter = true,
						 .answers = true,
						 .is_complete = true};
	return copy_count;
}

static enum copy_count_verdict on_first(const struct copy_count *copy_count)
{
	return copy_count_judge_removal(copy_count, 1).verdict;
}

static void each_chunk_in_use_is_counted_once(void **state)
{
	struct copy_count copy_count = three_sound_nodes();
	uint64_t chunks[COPY_COUNT_NODES_MAX + 1];

	(void)state;
	copy_count.nodes[0].bad = (struct copy_count_list){five, 1};
	copy_count.nodes[1].bad = (struct copy_count_list){five_six, 3};
	copy_count_sum(&copy_count, chunks);
	assert_true(chunks[0] == 0 && chunks[1] == 1 && chunks[2] == 1);
	copy_count.nodes[0].lost = copy_count.nodes[0].bad;
	assert_int_equal(copy_count_of(&copy_count, 5), 0);
}

static void silence_proves_neither_a_copy_nor_a_loss(void **state)
{
	struct copy_count copy_count = three_sound_nodes();

	(void)state;
	assert_false(copy_count_has_doubts(&copy_count));
	id_spans_add(&copy_count.nodes[2].awaited, 5, 5);
	assert_true(copy_count_has_doubts(&copy_count));
	assert_int_equal(copy_count_of(&copy_count, 5), 2);
	assert_int_equal(copy_count_of(&copy_count, 6), 3);
	copy_count.nodes[2].answers = false;
	assert_int_equal(copy_count_of(&copy_count, 6), 2);
	copy_count.nodes[1].is_behind = true;
	assert_int_equal(copy_count_of(&copy_count, 6), 1);
	copy_count.nodes[0].bad = (struct copy_count_list){five, 1};
	assert_int_equal(copy_count_of(&copy_count, 5), 1);
}

static void a_node_that_answers_leaves_a_verified_majority(void **state)
{
	struct copy_count copy_count = three_sound_nodes();

	(void)state;
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MAY_LEAVE);
	copy_count.nodes[2].is_working = true;
	assert_int_equal(on_first(&copy_count), COPY_COUNT_WAIT);
	copy_count.nodes[2].is_working = copy_count.nodes[2].is_complete =
		false;
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MUST_STAY);
	copy_count.nodes[2].is_complete = true;
	copy_count.nodes[2].bad = (struct copy_count_list){five, 1};
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MUST_STAY);
	assert_false(copy_count_is_last_copy(&copy_count, 1, 5));
	copy_count.nodes[2].lost = copy_count.nodes[2].bad;
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MAY_LEAVE);
}

static void a_silent_node_stays_only_for_a_last_copy(void **state)
{
	struct copy_count copy_count = three_sound_nodes();

	(void)state;
	copy_count.nodes[0].answers = false;
	copy_count.nodes[2].bad = (struct copy_count_list){five_six, 3};
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MAY_LEAVE);
	copy_count.nodes[1].bad = (struct copy_count_list){five, 1};
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MUST_STAY);
	assert_int_equal(copy_count_judge_removal(&copy_count, 1).last_count,
			 1);
	assert_true(copy_count_is_last_copy(&copy_count, 1, 5));
	assert_false(copy_count_is_last_copy(&copy_count, 1, 6));
}

static void a_witness_is_no_copy(void **state)
{
	struct copy_count copy_count = three_sound_nodes();

	(void)state;
	copy_count.nodes[2].is_witness = true;
	assert_int_equal(copy_count_full(&copy_count), 2);
	assert_int_equal(copy_count_of(&copy_count, 5), 2);
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MUST_STAY);
	copy_count.nodes[0].answers = false;
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MAY_LEAVE);
	copy_count.nodes[1].bad = (struct copy_count_list){five, 1};
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MUST_STAY);
	assert_true(copy_count_is_last_copy(&copy_count, 1, 5));
}

static void a_witness_stays_while_it_may_have_a_last_copy(void **state)
{
	struct copy_count copy_count = three_sound_nodes();

	(void)state;
	copy_count.nodes[0].is_witness = true;
	copy_count.nodes[0].answers = false;
	assert_false(copy_count_has_doubts(&copy_count));
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MAY_LEAVE);
	copy_count.nodes[1].bad = (struct copy_count_list){five, 1};
	copy_count.nodes[2].bad = (struct copy_count_list){five, 1};
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MUST_STAY);
}

static void the_last_keeper_stays_while_the_store_is_in_doubt(void **state)
{
	struct copy_count copy_count = three_sound_nodes();

	(void)state;
	copy_count.nodes[0].keeps_all = true;
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MAY_LEAVE);
	copy_count.doubts_store = true;
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MUST_STAY);
	copy_count.nodes[0].answers = false;
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MUST_STAY);
	copy_count.nodes[1].keeps_all = true;
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MAY_LEAVE);
	copy_count.nodes[1].is_complete = false;
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MUST_STAY);
}

static void only_a_silent_node_may_have_an_unreachable_chunk(void **state)
{
	struct copy_count copy_count = three_sound_nodes();

	(void)state;
	copy_count.nodes[0].bad = (struct copy_count_list){five, 1};
	copy_count.nodes[1].answers = false;
	assert_false(copy_count_has_unreachable(&copy_count));
	copy_count.nodes[2].is_witness = true;
	assert_true(copy_count_has_unreachable(&copy_count));
	assert_false(copy_count_is_unreachable(&copy_count, 6));
	copy_count.nodes[0].lost = copy_count.nodes[0].bad;
	assert_false(copy_count_has_unreachable(&copy_count));
}

static void a_node_without_a_leader_leaves_like_a_silent_one(void **state)
{
	struct copy_count copy_count = three_sound_nodes();

	(void)state;
	copy_count.nodes[2].is_witness = true;
	copy_count.nodes[0].is_unlinked = true;
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MAY_LEAVE);
	copy_count.nodes[1].bad = (struct copy_count_list){five, 1};
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MUST_STAY);
}

static void an_empty_node_may_always_leave(void **state)
{
	struct copy_count copy_count = three_sound_nodes();

	(void)state;
	copy_count.nodes[0].is_unlinked = copy_count.nodes[0].is_empty = true;
	copy_count.nodes[0].keeps_all = copy_count.doubts_store = true;
	copy_count.nodes[1].is_complete = copy_count.nodes[2].answers = false;
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MAY_LEAVE);
	copy_count.nodes[0].answers = false;
	assert_int_equal(on_first(&copy_count), COPY_COUNT_MUST_STAY);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_chunk_in_use_is_counted_once),
		cmocka_unit_test(
			a_node_that_answers_leaves_a_verified_majority),
		cmocka_unit_test(silence_proves_neither_a_copy_nor_a_loss),
		cmocka_unit_test(a_silent_node_stays_only_for_a_last_copy),
		cmocka_unit_test(
			a_node_without_a_leader_leaves_like_a_silent_one),
		cmocka_unit_test(an_empty_node_may_always_leave),
		cmocka_unit_test(a_witness_is_no_copy),
		cmocka_unit_test(
			only_a_silent_node_may_have_an_unreachable_chunk),
		cmocka_unit_test(a_witness_stays_while_it_may_have_a_last_copy),
		cmocka_unit_test(
			the_last_keeper_stays_while_the_store_is_in_doubt),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
