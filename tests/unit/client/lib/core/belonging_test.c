/* What a client learns of its cluster, and when it has lost that. */
#include "client/lib/core/belonging.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "common/err.h"

#define OWN	 7u
#define OTHER	 8u
#define START_NS (100 * NS_PER_SEC)

static bool take(struct belonging *belonging, enum rfs_err err,
		 uint64_t lineage, uint64_t index)
{
	const DistributedFs__FileReply reply = {.err = err,
						.lineage = lineage,
						.seen_index = index,
						.seen_term = 2,
						.seen_stamp_ns =
							(int64_t)index * 10};

	return belonging_take(belonging, &reply);
}

static bool refused_after(struct belonging *belonging, int64_t seconds)
{
	return belonging_met_foreign(belonging, true,
				     START_NS + seconds * NS_PER_SEC);
}

static void requests_name_the_lineage_and_the_latest_entry(void **state)
{
	struct belonging belonging = {.is_lost = false};
	DistributedFs__FileRequest request = {.id = 0};

	(void)state;
	assert_true(take(&belonging, RFS_ERR_NOENT, OWN, 50));
	assert_true(take(&belonging, RFS_ERR_OK, OWN, 40));
	belonging_name(&belonging.mark, &request);
	assert_int_equal(request.lineage, OWN);
	assert_int_equal(request.seen_index, 50);
	assert_int_equal(request.seen_term, 2);
	assert_int_equal(request.seen_stamp_ns, 500);
}

static void a_node_without_a_majority_binds_nobody(void **state)
{
	struct belonging belonging = {.is_lost = false};

	(void)state;
	assert_true(take(&belonging, RFS_ERR_NO_QUORUM, OTHER, 90));
	assert_true(take(&belonging, RFS_ERR_OK, OWN, 50));
	assert_int_equal(belonging.mark.lineage, OWN);
	assert_int_equal(belonging.mark.seen.index, 50);
}

static void a_foreign_answer_is_not_taken(void **state)
{
	struct belonging belonging = {.mark.lineage = OWN};

	(void)state;
	assert_false(take(&belonging, RFS_ERR_OK, OTHER, 90));
	assert_false(take(&belonging, RFS_ERR_OTHER_CLUSTER, OWN, 90));
	assert_int_equal(belonging.mark.seen.index, 0);
}

static void a_node_that_does_not_know_its_lineage_serves(void **state)
{
	struct belonging belonging = {.mark.lineage = OWN};

	(void)state;
	assert_true(take(&belonging, RFS_ERR_OK, 0, 0));
	assert_int_equal(belonging.mark.lineage, OWN);
}

static void the_next_process_has_the_mark(void **state)
{
	struct belonging first = {.is_lost = false}, next = first;
	struct belonging_saved saved = {.in_use = 0};

	(void)state;
	belonging_attach(&first, &saved);
	assert_true(take(&first, RFS_ERR_OK, OWN, 50));
	assert_true(take(&first, RFS_ERR_OK, OWN, 51));
	/* The process dies in its next store. */
	saved.marks[(saved.in_use + 1) % 2].seen.index = 52;
	belonging_attach(&next, &saved);
	assert_int_equal(next.mark.lineage, OWN);
	assert_int_equal(next.mark.seen.index, 51);
}

static void with_one_node_a_client_is_lost_at_once(void **state)
{
	struct belonging belonging = {.mark.lineage = OWN};

	(void)state;
	assert_true(belonging_met_foreign(&belonging, false, START_NS));
	assert_true(belonging.is_lost);
}

static void other_nodes_have_ten_seconds_to_answer(void **state)
{
	struct belonging belonging = {.mark.lineage = OWN};

	(void)state;
	assert_false(refused_after(&belonging, 0));
	assert_true(take(&belonging, RFS_ERR_NO_QUORUM, OWN, 0));
	assert_false(refused_after(&belonging, 11));
	/* This node has an empty disk, and is of no cluster. */
	assert_true(take(&belonging, RFS_ERR_NO_QUORUM, 0, 0));
	assert_false(refused_after(&belonging, 20));
	assert_true(refused_after(&belonging, 21));
}

static void a_pause_of_the_client_does_not_count(void **state)
{
	struct belonging belonging = {.mark.lineage = OWN};

	(void)state;
	assert_false(refused_after(&belonging, 0));
	assert_false(refused_after(&belonging, 3600));
	assert_true(refused_after(&belonging, 3610));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			requests_name_the_lineage_and_the_latest_entry),
		cmocka_unit_test(a_node_without_a_majority_binds_nobody),
		cmocka_unit_test(a_foreign_answer_is_not_taken),
		cmocka_unit_test(a_node_that_does_not_know_its_lineage_serves),
		cmocka_unit_test(the_next_process_has_the_mark),
		cmocka_unit_test(with_one_node_a_client_is_lost_at_once),
		cmocka_unit_test(other_nodes_have_ten_seconds_to_answer),
		cmocka_unit_test(a_pause_of_the_client_does_not_count),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
