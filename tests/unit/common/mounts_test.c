/* Entries of a mount table. */
#include "common/os/mounts.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <cmocka.h>

static void mount_lines_are_split_and_unescaped(void **state)
{
	const int fd = memfd_create("table", 0);
	struct mounts_entry entry;
	struct mounts mounts;
	char path[32];

	(void)state;
	dprintf(fd,
		"9 1 0:52 / /a\\040b ro shared:1 - fuse.raftfs d:/x\\134 rw\n"
		"10 1 0:53 / /cut ro - ext4\n"
		"11 1 0:52 /sub /bind rw - fuse.raftfs d:/x rw\n");
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	assert_true(mounts_open(&mounts, path));
	assert_true(mounts_next(&mounts, &entry));
	assert_int_equal(entry.device, makedev(0, 52));
	assert_string_equal(entry.path, "/a b");
	assert_string_equal(entry.source, "d:/x\\");
	assert_string_equal(entry.flags, "ro");
	assert_string_equal(entry.options, "rw");
	assert_true(mounts_is_new_device(&mounts, &entry));
	assert_true(mounts_next(&mounts, &entry));
	assert_string_equal(entry.root, "/sub");
	assert_false(mounts_is_new_device(&mounts, &entry));
	assert_false(mounts_next(&mounts, &entry));
	mounts_close(&mounts);
	close(fd);
}

static void a_missing_table_is_empty(void **state)
{
	struct mounts_entry entry;
	struct mounts mounts;

	(void)state;
	assert_false(mounts_open(&mounts, "/proc/0/mountinfo"));
	assert_false(mounts_next(&mounts, &entry));
	mounts_close(&mounts);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(mount_lines_are_split_and_unescaped),
		cmocka_unit_test(a_missing_table_is_empty),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
