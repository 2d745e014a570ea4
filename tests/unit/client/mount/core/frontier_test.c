/* Which listings count as a walk, and which directories are read ahead. */
#include "client/mount/core/frontier.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "common/units.h"

static void only_a_prompt_descent_without_changes_is_a_walk(void **state)
{
	struct frontier frontier = {.count = 0};

	(void)state;
	assert_int_equal(frontier_enter(&frontier, 1, 0, false, 0),
			 FRONTIER_LISTS);
	for (uint64_t dir = 2; dir <= 5; dir++)
		frontier_add(&frontier, dir);
	assert_int_equal(frontier_enter(&frontier, 2, 0, false, 1),
			 FRONTIER_WALKS);
	assert_int_equal(frontier_enter(&frontier, 2, 0, false, 2),
			 FRONTIER_LISTS);
	assert_int_equal(frontier_enter(&frontier, 3, 1, false, 3),
			 FRONTIER_CHANGES);
	assert_int_equal(frontier_enter(&frontier, 4, 1, false, 9 * NS_PER_SEC),
			 FRONTIER_LISTS);
	assert_int_equal(frontier_take(&frontier), 0);
}

static void a_walk_with_changes_counts_once_it_misses_the_cache(void **state)
{
	struct frontier frontier = {.count = 0};

	(void)state;
	(void)frontier_enter(&frontier, 1, 0, true, 0);
	frontier_add(&frontier, 2);
	assert_int_equal(frontier_enter(&frontier, 2, 1, false, 1),
			 FRONTIER_WALKS);
	(void)frontier_enter(&frontier, 3, 1, false, 9 * NS_PER_SEC);
	frontier_add(&frontier, 4);
	assert_int_equal(frontier_enter(&frontier, 4, 2, false, 9 * NS_PER_SEC),
			 FRONTIER_CHANGES);
}

static void a_full_frontier_keeps_the_latest(void **state)
{
	struct frontier frontier = {.count = 0};
	uint64_t dir = 0;

	(void)state;
	while (dir <= FRONTIER_DIRS_MAX)
		frontier_add(&frontier, ++dir);
	while (dir > FRONTIER_DIRS_MAX / 2)
		assert_int_equal(frontier_take(&frontier), dir--);
	assert_int_equal(frontier_take(&frontier), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			only_a_prompt_descent_without_changes_is_a_walk),
		cmocka_unit_test(
			a_walk_with_changes_counts_once_it_misses_the_cache),
		cmocka_unit_test(a_full_frontier_keeps_the_latest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
