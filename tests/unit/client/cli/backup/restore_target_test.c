/* Which directories a restore begins in, and which it continues. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "client/cli/backup/restore_target.h"

static const struct manifest_head head = {.cluster = "c", .index = 10};
static const struct manifest_entry saved = {.attr.mode = S_IFDIR | 0755};

/* One directory with room for one extended attribute. */
static struct {
	struct raftfs_attr attr;
	char mark[256];
	bool gets_a_name; /* from another user, just before the next change */
} dir;

static enum rfs_err set(struct handle *file, const struct raftfs_attr *want,
			uint32_t mask)
{
	dir.attr.size += dir.gets_a_name;
	if (mask & RAFTFS_SET_UID)
		dir.attr.uid = want->uid;
	if (mask & RAFTFS_SET_MODE)
		dir.attr.mode = S_IFDIR | want->mode;
	file->attr = dir.attr;
	return RFS_ERR_OK;
}

static enum rfs_err get_mark(const struct handle *file, const char *name,
			     void *value, size_t bytes, size_t *got)
{
	(void)file;
	assert_string_equal(name, "trusted.raftfs.restore");
	*got = strlen(dir.mark);
	assert_true(*got <= bytes);
	memcpy(value, dir.mark, *got);
	return *got > 0 ? RFS_ERR_OK : RFS_ERR_NODATA;
}

static enum rfs_err set_mark(const struct handle *file, const char *name,
			     const void *value, size_t bytes)
{
	(void)file;
	if (strcmp(name, "trusted.raftfs.restore") != 0)
		return RFS_ERR_NODATA;
	memset(dir.mark, 0, sizeof(dir.mark));
	if (value != NULL)
		memcpy(dir.mark, value, bytes);
	return RFS_ERR_OK;
}

static struct restore_target target;

/* The stage that a run finds, or -1 if it refuses. */
static int run(const struct manifest_head *backup)
{
	static const struct handle_ops ops = {
		.set = set, .getxattr = get_mark, .setxattr = set_mark};

	target = (struct restore_target){
		.dir = {.ops = &ops, .attr = dir.attr},
		.path = "/",
		.head = backup,
	};
	return restore_target_enter(&target) == CLI_OK ? (int)target.found : -1;
}

static int empty_dir_of_a_user(void **state)
{
	(void)state;
	memset(&dir, 0, sizeof(dir));
	dir.attr = (struct raftfs_attr){.mode = S_IFDIR | 0777, .uid = 1000};
	return 0;
}

static void interrupt_a_restore(void)
{
	assert_int_equal(run(&head), RESTORE_EMPTY);
	dir.attr.size = 1;
}

static void each_stage_is_found_again_until_the_end(void **state)
{
	(void)state;
	interrupt_a_restore();
	assert_int_equal(run(&head), RESTORE_FILLING);
	assert_int_equal(restore_target_filled(&target, false), CLI_OK);
	assert_int_equal(run(&head), RESTORE_PARTIAL);
	assert_int_equal(restore_target_filled(&target, true), CLI_OK);
	dir.attr.mode = S_IFDIR | 0755;
	assert_int_equal(run(&head), RESTORE_WHOLE);
	assert_int_equal(restore_target_end(&target, &saved), CLI_OK);
	assert_int_equal(run(&head), -1);
}

static void another_backup_does_not_continue_it(void **state)
{
	const struct manifest_head others[] = {
		{.cluster = "d", .index = 10},
		{.cluster = "c", .index = 11},
		{.cluster = "c", .index = 10, .ts_ns = 1},
	};

	(void)state;
	interrupt_a_restore();
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		assert_int_equal(run(&others[i]), -1);
}

static void a_tree_that_others_can_enter_is_not_trusted(void **state)
{
	(void)state;
	interrupt_a_restore();
	dir.attr.mode |= S_IXGRP;
	assert_int_equal(run(&head), -1);
	dir.attr.mode = S_IFDIR | 0700;
	dir.attr.uid = 1000;
	assert_int_equal(run(&head), -1);
}

static void a_name_added_before_it_is_private_is_seen(void **state)
{
	(void)state;
	dir.gets_a_name = true;
	assert_int_equal(run(&head), -1);
	assert_int_equal(run(&head), -1);
}

#define TEST(name) cmocka_unit_test_setup(name, empty_dir_of_a_user)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(each_stage_is_found_again_until_the_end),
		TEST(another_backup_does_not_continue_it),
		TEST(a_tree_that_others_can_enter_is_not_trusted),
		TEST(a_name_added_before_it_is_private_is_seen),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
