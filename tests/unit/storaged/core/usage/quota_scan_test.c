/* Finding volumes, and the fullest of many quotas. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "storaged/core/usage/quota_scan.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, testfs_setup, testfs_teardown)

static struct quota_scan scan;

static uint64_t make_dir(struct testfs *fs, uint64_t parent, const char *name)
{
	uint64_t ino = 0;

	assert_int_equal(
		testfs_make(fs, COMMAND_MKDIR, parent, name, 0755, &ino),
		RFS_ERR_OK);
	return ino;
}

static void limit_files(struct testfs *fs, uint64_t dir, uint64_t files)
{
	struct command command = {
		.op = COMMAND_SET_QUOTA, .target = dir, .length = files};

	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
}

static int count_steps(struct testfs *fs)
{
	struct kv kv = testfs_begin_read(fs);
	int steps = 1;

	quota_scan_begin(&scan, &kv);
	while (!quota_scan_step(&scan, &kv))
		steps++;
	testfs_end_read(fs);
	return steps;
}

static void many_quotas_take_steps_and_only_the_fullest_stay(void **state)
{
	const struct quota_scan_group *group =
		&scan.groups[QUOTA_SCAN_DIRECTORY];
	const uint32_t count = QUOTA_SCAN_STEP + 7;
	char name[16];

	for (uint32_t i = 0; i < count; i++) {
		snprintf(name, sizeof(name), "%u", i);
		limit_files(*state, make_dir(*state, INODE_ROOT, name),
			    1 + i * 37 % count);
	}
	assert_int_equal(count_steps(*state), 2);
	assert_int_equal(group->count, count);
	assert_int_equal(group->nearly_full_count, 1);
	assert_int_equal(group->fullest_count, QUOTA_SCAN_FULLEST);
	for (uint32_t i = 0; i < QUOTA_SCAN_FULLEST; i++)
		assert_int_equal(group->fullest[i].files_max, i + 1);
}

static void volumes_are_known_by_their_layout(void **state)
{
	struct testfs *fs = *state;
	const uint64_t docker = make_dir(fs, INODE_ROOT, "docker-volumes");
	const uint64_t chosen = make_dir(fs, INODE_ROOT, "chosen");
	const uint64_t plain = make_dir(fs, INODE_ROOT, "volumes");

	make_dir(fs, docker, ".work");
	make_dir(fs, docker, ".trash");
	make_dir(fs, docker, "unlimited");
	make_dir(fs, chosen, ".work");
	limit_files(fs, make_dir(fs, make_dir(fs, chosen, "a"), "data"), 9);
	limit_files(fs, make_dir(fs, make_dir(fs, chosen, "b"), "data"), 9);
	limit_files(fs, make_dir(fs, make_dir(fs, plain, "c"), "data"), 9);
	assert_int_equal(count_steps(fs), 1);
	assert_int_equal(scan.volume_count, 3);
	assert_int_equal(scan.groups[QUOTA_SCAN_VOLUME].count, 2);
	assert_int_equal(scan.groups[QUOTA_SCAN_DIRECTORY].count, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(many_quotas_take_steps_and_only_the_fullest_stay),
		TEST(volumes_are_known_by_their_layout),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
