/* Lists of names in local files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>
#include <unistd.h>

#include "services/docker/namefile.h"

static void make_file(char *path, const char *text)
{
	const int fd = mkstemp(path);

	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	close(fd);
}

static size_t count_after(const char *path, enum namefile_change change,
			  const char *name)
{
	json_t *names = NULL;

	assert_int_equal(namefile_change(path, change, name), RFS_ERR_OK);
	assert_int_equal(namefile_read(path, &names), RFS_ERR_OK);
	const size_t count = json_array_size(names);

	json_decref(names);
	return count;
}

static void names_are_counted_and_the_last_takes_the_file(void **state)
{
	char path[] = "/tmp/raftfs-names-XXXXXX";
	json_t *more = json_pack("[ss]", "a", "b");

	(void)state;
	make_file(path, "[\"a\"]");
	assert_int_equal(count_after(path, NAMEFILE_ADD_IF_MISSING, "a"), 1);
	assert_int_equal(count_after(path, NAMEFILE_ADD, "a"), 2);
	assert_int_equal(namefile_merge(path, more), RFS_ERR_OK);
	assert_int_equal(count_after(path, NAMEFILE_REMOVE_ONE, "c"), 3);
	assert_int_equal(count_after(path, NAMEFILE_REMOVE_ONE, "a"), 2);
	assert_int_equal(count_after(path, NAMEFILE_REMOVE_ONE, "b"), 1);
	assert_int_equal(count_after(path, NAMEFILE_REMOVE_ONE, "a"), 0);
	assert_int_equal(access(path, F_OK), -1);
	json_decref(more);
}

static void failures_are_reported(void **state)
{
	char path[] = "/tmp/raftfs-names-XXXXXX", below[64];

	(void)state;
	make_file(path, "[1]");
	assert_int_equal(namefile_change(path, NAMEFILE_ADD, "a"),
			 RFS_ERR_CORRUPT);
	unlink(path);
	snprintf(below, sizeof(below), "%s/file", path);
	assert_int_equal(namefile_change(below, NAMEFILE_ADD, "a"), RFS_ERR_IO);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names_are_counted_and_the_last_takes_the_file),
		cmocka_unit_test(failures_are_reported),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
