/* When changes count as a walk, and how far it reaches. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "client/mount/core/deleg_walk.h"

#define TEST(name) cmocka_unit_test_setup(name, set_up)

static struct deleg_walk walk;
static int64_t now_ns;
static int32_t process;
static uint64_t last_ino;

static int set_up(void **state)
{
	(void)state;
	deleg_walk_init(&walk);
	now_ns = 100 * NS_PER_SEC;
	return 0;
}

static void note(enum command_op op, uint64_t ino, const char *name)
{
	const struct command command = {
		.op = op,
		.ino = ino,
		.name = {(const uint8_t *)name, strlen(name)}};

	deleg_walk_note_change(&walk, &command, now_ns);
}

/* The parent of directory 123 is 12. */
static uint32_t visit(uint64_t dir, bool makes_dir)
{
	struct deleg_path path = {.process = process};

	note(makes_dir ? COMMAND_MKDIR : COMMAND_CREATE, dir, "new");
	for (; dir > 0; dir /= 10)
		path.dirs[path.count++] = dir;
	return deleg_walk_visit(
		&walk, &path,
		makes_dir ? DELEG_WALK_MAKES_DIR : DELEG_WALK_CHANGES, now_ns);
}

static uint32_t save_files(uint64_t dir, uint32_t count)
{
	const uint32_t levels = visit(dir, false);

	for (uint32_t i = 0; i < count; i++) {
		note(COMMAND_WRITE, ++last_ino, "");
		note(COMMAND_SETATTR, last_ino, "");
		note(COMMAND_RENAME, dir, "new");
	}
	return levels;
}

static uint32_t third_of(uint64_t first, uint64_t second, uint64_t third)
{
	assert_int_equal(save_files(first, DELEG_WALK_FILES), 0);
	assert_int_equal(save_files(second, DELEG_WALK_FILES), 0);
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

static void a_few_files_in_many_projects_are_no_walk(void **state)
{
	(void)state;
	assert_int_equal(save_files(11, 1000), 0);
	for (uint64_t dir = 12; dir <= 19; dir++) {
		assert_int_equal(save_files(dir, 5), 0);
		assert_int_equal(deleg_walk_may_begin(&walk), dir > 12);
	}
}

static void many_writes_to_a_few_files_are_no_walk(void **state)
{
	(void)state;
	for (uint64_t dir = 11; dir <= 19; dir++) {
		assert_int_equal(visit(dir, false), 0);
		for (uint64_t i = 0; i < 1000; i++)
			note(COMMAND_WRITE, 100 + i % 3, "");
	}
}

static void programs_in_different_projects_are_no_walk(void **state)
{
	(void)state;
	for (uint64_t dir = 11; dir <= 19; dir++) {
		process++;
		assert_int_equal(save_files(dir, 1000), 0);
	}
}

static void programs_below_the_first_directory_are_one_walk(void **state)
{
	(void)state;
	assert_int_equal(save_files(11, DELEG_WALK_FILES), 0);
	process++;
	assert_int_equal(save_files(111, 1), 0);
	process++;
	assert_int_equal(save_files(112, 1), 2);
}

static uint32_t date(uint64_t dir, uint64_t parent)
{
	const struct deleg_path path = {
		.dirs = {dir, parent}, .count = 2, .process = process};

	note(COMMAND_SETATTR, dir, "");
	return deleg_walk_visit(&walk, &path, DELEG_WALK_DATES_DIR, now_ns);
}

static void a_copy_is_a_walk_only_below_its_top(void **state)
{
	(void)state;
	for (uint64_t dir = 11; dir <= 19; dir++)
		assert_int_equal(date(dir, 1), 0);
	now_ns += 3 * NS_PER_SEC;
	assert_int_equal(date(11, 1), 0);
	assert_int_equal(visit(111, false), 0);
	assert_int_equal(visit(112, false), 2);
}

static void removals_count_by_name(void **state)
{
	(void)state;
	assert_int_equal(visit(11, false) + visit(12, false), 0);
	for (uint32_t i = 0; i < DELEG_WALK_FILES; i++)
		note(COMMAND_UNLINK, 12, (char[]){(char)('A' + i), '\0'});
	assert_int_equal(visit(13, false), 2);
}

static void a_busy_file_joins_no_saves_that_are_far_apart(void **state)
{
	(void)state;
	for (uint64_t dir = 11; dir <= 19; dir++) {
		assert_int_equal(save_files(dir, DELEG_WALK_FILES), 0);
		for (int i = 0; i < 5; i++) {
			now_ns += NS_PER_SEC;
			note(COMMAND_WRITE, last_ino, "");
		}
	}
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

static uint32_t link_files(uint64_t from_dir)
{
	struct deleg_path path = {.process = process};

	for (uint32_t i = 0; i < DELEG_WALK_FILES; i++)
		deleg_walk_note_change(&walk,
				       &(struct command){.op = COMMAND_LINK,
							 .target = ++last_ino},
				       now_ns);
	for (; from_dir > 0; from_dir /= 10)
		path.dirs[path.count++] = from_dir;
	return deleg_walk_visit(&walk, &path, DELEG_WALK_LINKS_FROM, now_ns);
}

static void a_copy_by_links_makes_directories_beside_its_walk(void **state)
{
	(void)state;
	assert_int_equal(link_files(111) + link_files(112), 0);
	assert_int_equal(visit(2, true), 0);
	assert_int_equal(link_files(113), 2);

	process++;
	assert_int_equal(visit(2, true), 0);
	assert_int_equal(link_files(12) + link_files(13), 0);
}

static void the_target_of_links_does_not_widen_the_scope(void **state)
{
	(void)state;
	assert_int_equal(visit(12, false), 0);
	assert_int_equal(link_files(111) + link_files(112), 0);
	assert_int_equal(link_files(113), 2);
}

static void links_count_as_their_files(void **state)
{
	struct command link = {.op = COMMAND_LINK, .ino = 2};

	(void)state;
	assert_int_equal(visit(11, false), 0);
	assert_int_equal(visit(12, false), 0);
	for (link.target = 1; link.target <= DELEG_WALK_FILES; link.target++)
		deleg_walk_note_change(&walk, &link, now_ns);
	assert_int_equal(visit(13, false), 2);
}

static void a_descent_is_a_walk_unless_it_is_contested(void **state)
{
	struct deleg_path path = {
		.dirs = {111, 11, 1}, .count = 3, .descended = 1};

	(void)state;
	note(COMMAND_UNLINK, 111, "old");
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

static void two_changes_in_an_open_directory_take_the_subtree(void **state)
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
		TEST(a_few_files_in_many_projects_are_no_walk),
		TEST(many_writes_to_a_few_files_are_no_walk),
		TEST(programs_in_different_projects_are_no_walk),
		TEST(programs_below_the_first_directory_are_one_walk),
		TEST(a_copy_is_a_walk_only_below_its_top),
		TEST(removals_count_by_name),
		TEST(a_busy_file_joins_no_saves_that_are_far_apart),
		TEST(a_gap_or_a_new_tree_begins_other_work),
		TEST(a_copy_by_links_makes_directories_beside_its_walk),
		TEST(the_target_of_links_does_not_widen_the_scope),
		TEST(links_count_as_their_files),
		TEST(a_descent_is_a_walk_unless_it_is_contested),
		TEST(two_changes_in_an_open_directory_take_the_subtree),
		TEST(a_contested_scope_is_avoided_for_a_while),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
