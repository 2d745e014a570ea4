/* The home changes with each thing that tells a copy from its original. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/directory.h"
#include "storaged/bucket/host_id.h"

static char top[] = "/tmp/raftfs-home-XXXXXX";

static int enter(void **state)
{
	(void)state;
	return mkdtemp(top) == NULL || chdir(top) != 0 ||
	       mkdir("data", 0700) != 0 ||
	       directory_replace_file("./host", "first\n", 6) != 0;
}

static int leave(void **state)
{
	(void)state;
	return rmdir("data") != 0 || unlink("host") != 0 || rmdir(top) != 0;
}

static void new_content_and_links_keep_the_home(void **state)
{
	const uint64_t home = host_id_of("data", "host");

	(void)state;
	assert_int_equal(mkdir("data/chunks", 0700), 0);
	assert_int_equal(symlink("data", "link"), 0);
	assert_int_equal(host_id_of("link/", "host"), home);
	assert_int_equal(unlink("link"), 0);
	assert_int_equal(rmdir("data/chunks"), 0);
}

static void an_image_at_another_path_and_a_copy_differ(void **state)
{
	const uint64_t home = host_id_of("data", "host");

	(void)state;
	assert_int_equal(rename("data", "image"), 0);
	assert_int_not_equal(host_id_of("image", "host"), home);
	assert_int_equal(mkdir("data", 0700), 0);
	assert_int_not_equal(host_id_of("data", "host"), home);
	assert_int_equal(rename("image", "data"), 0);
	assert_int_equal(host_id_of("data", "host"), home);
}

static void an_image_on_another_host_differs(void **state)
{
	const uint64_t home = host_id_of("data", "host");

	(void)state;
	assert_int_not_equal(host_id_of("data", "absent"), home);
	assert_int_equal(directory_replace_file("./host", "other\n", 6), 0);
	assert_int_not_equal(host_id_of("data", "host"), home);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(new_content_and_links_keep_the_home),
		cmocka_unit_test(an_image_at_another_path_and_a_copy_differ),
		cmocka_unit_test(an_image_on_another_host_differs),
	};

	return cmocka_run_group_tests(tests, enter, leave);
}
