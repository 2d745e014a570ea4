/* The directory of a path is found and synced, or the reason is told. */
#include "common/os/directory.h"

#include <errno.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static void the_directory_need_only_exist(void **state)
{
	(void)state;
	assert_int_equal(directory_sync_of("/tmp/no-such-file"), 0);
	assert_int_equal(directory_sync_of("no-such-file"), 0);
}

static void what_is_no_directory_is_told(void **state)
{
	(void)state;
	assert_int_equal(directory_sync_of("/no-such-directory/file"), -1);
	assert_int_equal(errno, ENOENT);
	assert_int_equal(directory_sync_of("/etc/passwd/file"), -1);
	assert_int_equal(errno, ENOTDIR);
}

static void a_path_too_long_is_never_cut(void **state)
{
	char path[PATH_MAX + 1];

	(void)state;
	memset(path, 'a', sizeof(path) - 1);
	path[0] = '/';
	path[sizeof(path) - 1] = '\0';
	assert_int_equal(directory_sync_of(path), -1);
	assert_int_equal(errno, ENAMETOOLONG);
}

static void a_file_is_replaced_as_a_whole(void **state)
{
	char dir[] = "/tmp/raftfs-directory.XXXXXX", path[64], text[8] = "";

	(void)state;
	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/file", dir);
	assert_int_equal(directory_replace_file(path, "before", 6), 0);
	assert_int_equal(directory_replace_file(path, "new", 3), 0);
	FILE *in = fopen(path, "r");
	assert_non_null(in);
	assert_int_equal(fread(text, 1, sizeof(text), in), 3);
	assert_string_equal(text, "new");
	fclose(in);
	/* Nothing else is left there. */
	assert_int_equal(unlink(path), 0);
	assert_int_equal(rmdir(dir), 0);
	assert_int_equal(directory_replace_file(path, "new", 3), -1);
	assert_int_equal(errno, ENOENT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_directory_need_only_exist),
		cmocka_unit_test(what_is_no_directory_is_told),
		cmocka_unit_test(a_path_too_long_is_never_cut),
		cmocka_unit_test(a_file_is_replaced_as_a_whole),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
