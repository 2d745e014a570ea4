/* When changes count as a walk, and how far it reaches. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/mount/core/deleg_walk.h"

#define TEST(name) cmocka_unit_test_setup(name, set_up)

static struct deleg_walk walk;
static int64_t now_ns;

static int set_up(void **state)
{
	(void)state;
	deleg_walk_init(&walk);
	now_ns = 100 * NS_PER_SEC;
	return 0;
}

/* The parent of directory 123 is 12. */
static uint32_t visit(uint64_t dir, bool makes_dir)
{
	struct deleg_path path = {.count = 0};

	for (; dir > 0; dir /= 10)
		path.dirs[path.count++] = dir;
	deleg_walk_note_change(&walk, now_ns);
	return deleg_walk_visit(
		&walk, &path,
		makes_dir ? DELEG_WALK_MAKES_DIR : DELEG_WALK_CHANGES, now_ns);
}

static uint32_t third_of(uint64_t first, uint64_t second, uint64_t third)
{
	assert_int_equal(visit(first, false), 0);
	assert_int_equal(visit(second, false), 0);
	return visit(third, false);
}

static void the_scope_grows_with_the_walk(void **state)
{
	(void)state;
	assert_int_equal(third_of(1111, 1112, 1111), 0);
	assert_int_equal(visit(1113, false), 2);
	assert_int_equal(visit(11145, false), 3);
	assert_int_equal(third_of(1121, 1121, 1122), 3);
	assert_int_equal(visit(12, false), 0);
}

static void a_gap_or_a_new_tree_begins_other_work(void **state)
{
	(void)state;
	assert_int_equal(third_of(111, 112, 113), 2);
	now_ns += 3 * NS_PER_SEC;
	assert_int_equal(third_of(121, 122, 123), 2);
	assert_int_equal(visit(1, true), 0);
	assert_int_equal(third_of(131, 132, 133), 2);
}

static void a_descent_is_a_walk_unless_it_is_contested(void **state)
{
	struct deleg_path path = {
		.dirs = {111, 11, 1}, .count = 3, .descended = 1};

	(void)state;
	assert_int_equal(
		deleg_walk_visit(&walk, &path, DELEG_WALK_CHANGES, now_ns), 0);
	path.descended = 2;
	assert_int_equal(
		deleg_walk_visit(&walk, &path, DELEG_WALK_CHANGES, now_ns), 2);
	assert_int_equal(visit(12, false), 0);
	deleg_walk_end(&walk, true, now_ns);
	assert_int_equal(
		deleg_walk_visit(&walk, &path, DELEG_WALK_CHANGES, now_ns), 0);
}

static void two_changes_after_a_listing_take_the_subtree(void **state)
{
	struct deleg_path path = {.dirs = {11, 1}, .count = 2};

	(void)state;
	assert_int_equal(
		deleg_walk_visit(&walk, &path, DELEG_WALK_REPEATS, now_ns), 0);
	path.descended = 1;
	assert_int_equal(
		deleg_walk_visit(&walk, &path, DELEG_WALK_REPEATS, now_ns), 1);
}

static void a_contested_scope_is_avoided_for_a_while(void **state)
{
	(void)state;
	assert_int_equal(third_of(111, 112, 113), 2);
	deleg_walk_end(&walk, true, now_ns);
	assert_int_equal(third_of(111, 112, 113), 0);
	assert_int_equal(third_of(12, 13, 14), 0);
	assert_int_equal(third_of(1111, 1112, 1113), 2);
	now_ns += 3 * NS_PER_SEC;
	assert_int_equal(third_of(112, 113, 114), 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_scope_grows_with_the_walk),
		TEST(a_gap_or_a_new_tree_begins_other_work),
		TEST(a_descent_is_a_walk_unless_it_is_contested),
		TEST(two_changes_after_a_listing_take_the_subtree),
		TEST(a_contested_scope_is_avoided_for_a_while),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
