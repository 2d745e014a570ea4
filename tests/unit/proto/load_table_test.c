/* The table of raftfs top stays small, and loses no request. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "proto/load_table.h"

static struct load_table table;

static void add(const char *program, const char *path, uint64_t bytes)
{
	DistributedFs__LoadRow row = DISTRIBUTED_FS__LOAD_ROW__INIT;

	row.program = (char *)program;
	row.path = (char *)path;
	load_row_count(&row, true, bytes);
	load_table_add(&table, &row);
}

/* NULL: any. */
static uint64_t writes(const char *program, const char *path)
{
	const DistributedFs__Load *load = load_table_message(&table);
	uint64_t sum = 0;

	for (size_t i = 0; i < load->n_rows; i++)
		if ((!program || !strcmp(load->rows[i]->program, program)) &&
		    (!path || !strcmp(load->rows[i]->path, path)))
			sum += load->rows[i]->writes;
	return sum;
}

static void many_files_become_their_tree_and_a_large_one_stays(void **state)
{
	char path[64];

	(void)state;
	add("quiet", "/a/b/c/d/e", 1);
	for (int i = 0; i < 10000; i++) {
		snprintf(path, sizeof(path), "/home/src/d%d/f%d", i / 10, i);
		add("tar", path, 100);
		if (i % 50 == 0)
			add("tar", "/backups/x/y/all.tar", 1 << 20);
	}
	assert_int_equal(writes("tar", NULL), 10200);
	assert_int_equal(writes("tar", "/backups/x/y/all.tar"), 200);
	assert_true(writes("tar", "/home/src") > 9800);
	assert_int_equal(writes("quiet", "/a/b/c/d/e"), 1);
}

static void a_busy_program_is_named_among_many(void **state)
{
	char name[32];

	(void)state;
	for (int i = 0; i < 10000; i++) {
		snprintf(name, sizeof(name), "/p%d/%d", i / 10, i);
		add((char[]){name[2], name[3], name[4], '\0'}, name, 0);
		if (i >= 5000)
			add("late", "/f", 1 << 20);
	}
	assert_int_equal(writes("late", "/f"), 5000);
	assert_true(writes(LOAD_OTHERS, NULL) > 9000);
	assert_int_equal(writes(NULL, NULL), 15000);
}

static void a_long_path_becomes_an_ancestor_and_a_wrong_one_none(void **state)
{
	char path[LOAD_PATH_BYTES + 1] = "/dir/";

	(void)state;
	memset(path + 5, 'x', LOAD_PATH_BYTES - 6);
	add("fits", path, 0);
	assert_int_equal(writes("fits", path), 1);
	path[LOAD_PATH_BYTES - 1] = 'x';
	add("long", path, 0);
	add("long", "/dir/", 0);
	assert_int_equal(writes("long", "/dir"), 2);
	add("wrong", "relative", 0);
	add("wrong", "/a//b", 0);
	assert_int_equal(writes("wrong", ""), 2);
}

static int clear(void **state)
{
	(void)state;
	load_table_clear(&table);
	return 0;
}

#define TEST(name) cmocka_unit_test_teardown(name, clear)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(many_files_become_their_tree_and_a_large_one_stays),
		TEST(a_busy_program_is_named_among_many),
		TEST(a_long_path_becomes_an_ancestor_and_a_wrong_one_none),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
