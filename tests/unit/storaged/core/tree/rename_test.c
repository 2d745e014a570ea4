/* Rename: the rules of POSIX, and the two flags of Linux. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/core/tree/rename.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, testfs_setup, testfs_teardown)
#define ROOT INODE_ROOT

static uint64_t make_dir(struct testfs *fs, uint64_t parent, const char *name)
{
	uint64_t ino = 0;

	assert_int_equal(
		testfs_make(fs, COMMAND_MKDIR, parent, name, 0755, &ino),
		RFS_ERR_OK);
	return ino;
}

static uint64_t make_file(struct testfs *fs, uint64_t parent, const char *name)
{
	uint64_t ino = 0;

	assert_int_equal(
		testfs_make(fs, COMMAND_CREATE, parent, name, 0644, &ino),
		RFS_ERR_OK);
	return ino;
}

static uint64_t ino_of(struct testfs *fs, uint64_t parent, const char *name)
{
	struct inode attr;

	return testfs_lookup(fs, parent, name, &attr) ? 0 : attr.ino;
}

static uint32_t nlink_of(struct testfs *fs, uint64_t ino)
{
	struct inode attr;

	assert_int_equal(testfs_getattr(fs, ino, &attr), RFS_ERR_OK);
	return attr.nlink;
}

static void a_name_moves_within_its_directory(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, ROOT, "a");
	struct inode root;

	assert_int_equal(testfs_rename(fs, ROOT, "a", ROOT, "b", 0),
			 RFS_ERR_OK);
	assert_int_equal(fs->result.attr.ino, ino);
	assert_int_equal(fs->result.attr.ctime_ns, fs->ts_ns);
	assert_int_equal(ino_of(fs, ROOT, "a"), 0);
	assert_int_equal(ino_of(fs, ROOT, "b"), ino);
	testfs_getattr(fs, ROOT, &root);
	assert_int_equal(root.size_bytes, 1);
	assert_int_equal(root.mtime_ns, fs->ts_ns);
}

static void a_directory_moves_with_its_dot_dot(void **state)
{
	struct testfs *fs = *state;
	uint64_t a = make_dir(fs, ROOT, "a"), b = make_dir(fs, ROOT, "b");
	uint64_t moved = make_dir(fs, a, "x");

	assert_int_equal(testfs_rename(fs, a, "x", b, "y", 0), RFS_ERR_OK);
	assert_int_equal(ino_of(fs, b, "y"), moved);
	assert_int_equal(ino_of(fs, moved, ".."), b);
	assert_int_equal(nlink_of(fs, a), 2);
	assert_int_equal(nlink_of(fs, b), 3);
}

static void a_file_replaces_a_file(void **state)
{
	struct testfs *fs = *state;
	uint64_t a = make_file(fs, ROOT, "a"), b = make_file(fs, ROOT, "b");
	struct inode attr;

	testfs_write(fs, b, 0, "old", 3);
	assert_int_equal(testfs_rename(fs, ROOT, "a", ROOT, "b", 0),
			 RFS_ERR_OK);
	assert_int_equal(ino_of(fs, ROOT, "b"), a);
	assert_int_equal(testfs_getattr(fs, b, &attr), RFS_ERR_NOENT);
	assert_int_equal(fs->freed_count, 1);
}

static void a_replaced_file_that_is_open_or_linked_lives_on(void **state)
{
	struct testfs *fs = *state;
	uint64_t b = make_file(fs, ROOT, "b"), c = make_file(fs, ROOT, "c");

	make_file(fs, ROOT, "a");
	testfs_open(fs, b);
	assert_int_equal(testfs_rename(fs, ROOT, "a", ROOT, "b", 0),
			 RFS_ERR_OK);
	assert_int_equal(nlink_of(fs, b), 0);
	testfs_link(fs, ROOT, "c2", c);
	assert_int_equal(testfs_rename(fs, ROOT, "b", ROOT, "c", 0),
			 RFS_ERR_OK);
	assert_int_equal(nlink_of(fs, c), 1);
}

static void an_empty_directory_can_be_replaced_by_a_directory(void **state)
{
	struct testfs *fs = *state;
	uint64_t a = make_dir(fs, ROOT, "a"), b;
	uint64_t under = make_dir(fs, a, "under");

	make_dir(fs, ROOT, "b");
	assert_int_equal(testfs_rename(fs, ROOT, "b", ROOT, "a", 0),
			 RFS_ERR_NOTEMPTY);
	assert_int_equal(testfs_rename(fs, ROOT, "a", ROOT, "b", 0),
			 RFS_ERR_OK);
	assert_int_equal(nlink_of(fs, ROOT), 3);
	assert_int_equal(testfs_rename(fs, a, "under", ROOT, "b", 0),
			 RFS_ERR_NOTEMPTY);
	b = make_dir(fs, ROOT, "c");
	assert_int_equal(testfs_rename(fs, a, "under", ROOT, "c", 0),
			 RFS_ERR_OK);
	assert_int_equal(ino_of(fs, ROOT, "c"), under);
	assert_int_not_equal(under, b);
	assert_int_equal(nlink_of(fs, ROOT), 4);
	assert_int_equal(nlink_of(fs, a), 2);
}

static void kinds_do_not_replace_each_other(void **state)
{
	struct testfs *fs = *state;

	make_dir(fs, ROOT, "d");
	make_file(fs, ROOT, "f");
	assert_int_equal(testfs_rename(fs, ROOT, "d", ROOT, "f", 0),
			 RFS_ERR_NOTDIR);
	assert_int_equal(testfs_rename(fs, ROOT, "f", ROOT, "d", 0),
			 RFS_ERR_ISDIR);
	assert_int_equal(testfs_rename(fs, ROOT, "none", ROOT, "d", 0),
			 RFS_ERR_NOENT);
}

static void no_directory_goes_below_itself(void **state)
{
	struct testfs *fs = *state;
	uint64_t a = make_dir(fs, ROOT, "a"), b = make_dir(fs, a, "b");
	uint64_t c = make_dir(fs, b, "c");

	assert_int_equal(testfs_rename(fs, ROOT, "a", a, "x", 0),
			 RFS_ERR_INVALID);
	assert_int_equal(testfs_rename(fs, ROOT, "a", c, "x", 0),
			 RFS_ERR_INVALID);
	assert_int_equal(testfs_rename(fs, ROOT, "a", a, "b", COMMAND_EXCHANGE),
			 RFS_ERR_INVALID);
	assert_int_equal(testfs_rename(fs, b, "c", ROOT, "a", COMMAND_EXCHANGE),
			 RFS_ERR_INVALID);
	assert_int_equal(testfs_rename(fs, b, "c", ROOT, "c", 0), RFS_ERR_OK);
	assert_int_equal(testfs_rename(fs, ROOT, "a", c, "a", 0), RFS_ERR_OK);
	assert_int_equal(ino_of(fs, c, "a"), a);
}

static void an_empty_directory_does_not_go_into_itself(void **state)
{
	struct testfs *fs = *state;
	uint64_t a = make_dir(fs, ROOT, "a");

	assert_int_equal(testfs_rename(fs, ROOT, "a", a, "b", 0),
			 RFS_ERR_INVALID);
	assert_int_equal(ino_of(fs, ROOT, "a"), a);
}

static void to_itself_or_to_its_other_link_does_nothing(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, ROOT, "a");
	uint64_t dir = make_dir(fs, ROOT, "d");
	struct inode before, after;

	testfs_link(fs, ROOT, "b", ino);
	testfs_getattr(fs, ino, &before);
	assert_int_equal(testfs_rename(fs, ROOT, "a", ROOT, "a", 0),
			 RFS_ERR_OK);
	assert_int_equal(testfs_rename(fs, ROOT, "a", ROOT, "b", 0),
			 RFS_ERR_OK);
	assert_int_equal(testfs_rename(fs, ROOT, "d", ROOT, "d", 0),
			 RFS_ERR_OK);
	testfs_getattr(fs, ino, &after);
	assert_memory_equal(&before, &after, sizeof(before));
	assert_int_equal(ino_of(fs, ROOT, "a"), ino);
	assert_int_equal(ino_of(fs, ROOT, "b"), ino);
	assert_int_equal(ino_of(fs, ROOT, "d"), dir);
}

static void noreplace_replaces_nothing(void **state)
{
	struct testfs *fs = *state;
	uint64_t a = make_file(fs, ROOT, "a");

	make_file(fs, ROOT, "b");
	assert_int_equal(
		testfs_rename(fs, ROOT, "a", ROOT, "b", COMMAND_NOREPLACE),
		RFS_ERR_EXIST);
	assert_int_equal(
		testfs_rename(fs, ROOT, "a", ROOT, "c", COMMAND_NOREPLACE),
		RFS_ERR_OK);
	assert_int_equal(ino_of(fs, ROOT, "c"), a);
}

static void exchange_swaps_a_file_with_a_full_directory(void **state)
{
	struct testfs *fs = *state;
	uint64_t p = make_dir(fs, ROOT, "p"), q = make_dir(fs, ROOT, "q");
	uint64_t dir = make_dir(fs, p, "x"), file = make_file(fs, q, "y");

	make_file(fs, dir, "inside");
	assert_int_equal(testfs_rename(fs, p, "x", q, "none", COMMAND_EXCHANGE),
			 RFS_ERR_NOENT);
	assert_int_equal(testfs_rename(fs, p, "x", q, "y", COMMAND_EXCHANGE),
			 RFS_ERR_OK);
	assert_int_equal(ino_of(fs, p, "x"), file);
	assert_int_equal(ino_of(fs, q, "y"), dir);
	assert_int_equal(ino_of(fs, dir, ".."), q);
	assert_int_equal(nlink_of(fs, p), 2);
	assert_int_equal(nlink_of(fs, q), 3);
	assert_int_equal(fs->changed_count, 4);
	testfs_check(fs);
	assert_int_equal(testfs_rename(fs, p, "x", q, "y", COMMAND_EXCHANGE),
			 RFS_ERR_OK);
	assert_int_equal(ino_of(fs, p, "x"), dir);
}

/* ---- depth ------------------------------------------------------------ */

/* So many directories "d", each in the one before; the last one. */
static uint64_t make_chain(struct testfs *fs, uint64_t parent, uint32_t levels)
{
	while (levels-- > 0)
		parent = make_dir(fs, parent, "d");
	return parent;
}

/* As storaged writes it now. */
static enum rfs_err rename_limited(struct testfs *fs, uint64_t from_dir,
				   const char *from, uint64_t to_dir,
				   const char *to, uint32_t flags)
{
	struct command command = {.op = COMMAND_RENAME,
				  .ino = from_dir,
				  .name = testfs_text(from),
				  .target = to_dir,
				  .target_name = testfs_text(to),
				  .flags = flags,
				  .depth_limited = true};

	return testfs_apply(fs, &command);
}

static void a_directory_moves_as_deep_as_the_limit_and_no_deeper(void **state)
{
	struct testfs *fs = *state;
	uint64_t parent = make_chain(fs, ROOT, RENAME_LEVELS_MAX - 1);
	uint64_t deeper = make_dir(fs, parent, "d");
	uint64_t x = make_dir(fs, ROOT, "x"), y = make_dir(fs, x, "y");

	make_dir(fs, y, "z");
	assert_int_equal(rename_limited(fs, x, "y", deeper, "y", 0),
			 RFS_ERR_NAMETOOLONG);
	assert_int_equal(ino_of(fs, x, "y"), y);
	assert_int_equal(rename_limited(fs, x, "y", parent, "y", 0),
			 RFS_ERR_OK);
	assert_int_equal(ino_of(fs, y, ".."), parent);
}

static void a_logged_rename_without_the_limit_keeps_its_result(void **state)
{
	struct testfs *fs = *state;
	uint64_t deep = make_chain(fs, ROOT, RENAME_LEVELS_MAX + 10);
	uint64_t x = make_dir(fs, ROOT, "x"), y = make_dir(fs, x, "y");

	make_dir(fs, y, "z");
	assert_int_equal(testfs_rename(fs, x, "y", deep, "y", 0), RFS_ERR_OK);
	assert_int_equal(ino_of(fs, y, ".."), deep);
}

/* A tree may be deeper than the limit: mkdir has none. */
static void below_the_limit_directories_move_up_and_nearby_and_go(void **state)
{
	struct testfs *fs = *state;
	uint64_t deep = make_chain(fs, ROOT, RENAME_LEVELS_MAX + 10);
	uint64_t a = make_dir(fs, deep, "a"), b = make_dir(fs, a, "b");
	uint64_t next = make_dir(fs, deep, "next");

	make_dir(fs, b, "c");
	assert_int_equal(rename_limited(fs, a, "b", deep, "b", 0), RFS_ERR_OK);
	assert_int_equal(rename_limited(fs, deep, "b", next, "b", 0),
			 RFS_ERR_OK);
	assert_int_equal(rename_limited(fs, deep, "next", b, "x", 0),
			 RFS_ERR_INVALID);
	assert_int_equal(rename_limited(fs, next, "b", ROOT, "b", 0),
			 RFS_ERR_OK);
	assert_int_equal(testfs_remove(fs, COMMAND_RMDIR, deep, "next"),
			 RFS_ERR_OK);
	/* Files, and directories without subdirectories, move anywhere. */
	make_file(fs, ROOT, "f");
	assert_int_equal(rename_limited(fs, ROOT, "f", deep, "f", 0),
			 RFS_ERR_OK);
	assert_int_equal(rename_limited(fs, b, "c", deep, "c", 0), RFS_ERR_OK);
	assert_int_equal(rename_limited(fs, deep, "f", b, "f", 0), RFS_ERR_OK);
}

static void the_cost_of_a_rename_does_not_grow_beyond_the_limit(void **state)
{
	struct testfs *fs = *state;
	uint64_t deep = make_chain(fs, ROOT, 3 * RENAME_LEVELS_MAX);
	uint64_t x = make_dir(fs, ROOT, "x"), y = make_dir(fs, x, "y");

	make_dir(fs, y, "z");
	assert_int_equal(rename_limited(fs, x, "y", deep, "y", 0),
			 RFS_ERR_NAMETOOLONG);
	assert_true(fs->operations < 2 * RENAME_LEVELS_MAX + 50);
	/* Nothing is below y's subdirectory, so nothing has to be searched. */
	assert_int_equal(rename_limited(fs, y, "z", deep, "z", 0), RFS_ERR_OK);
	assert_true(fs->operations < 50);
	/* Up by one level. */
	make_dir(fs, ino_of(fs, deep, "z"), "more");
	uint64_t parent = ino_of(fs, deep, "..");
	assert_int_equal(rename_limited(fs, deep, "z", parent, "z", 0),
			 RFS_ERR_OK);
	assert_true(fs->operations < 50);
}

/* overlayfs(5) needs a character device 0:0 under the old name, in the same
 * step.
 */
static void a_whiteout_takes_the_old_name(void **state)
{
	struct testfs *fs = *state;
	struct command command = {.op = COMMAND_RENAME,
				  .ino = ROOT,
				  .name = testfs_text("f"),
				  .target = ROOT,
				  .target_name = testfs_text("g"),
				  .flags = COMMAND_WHITEOUT,
				  .depth_limited = true};
	struct inode moved, left;
	uint64_t ino;

	testfs_make(fs, COMMAND_CREATE, ROOT, "f", 0644, &ino);
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	assert_int_equal(testfs_lookup(fs, ROOT, "g", &moved), RFS_ERR_OK);
	assert_int_equal(moved.ino, ino);
	assert_int_equal(testfs_lookup(fs, ROOT, "f", &left), RFS_ERR_OK);
	assert_int_equal(left.mode, INODE_TYPE_CHAR);
	assert_int_equal(left.rdev, 0);
	testfs_make(fs, COMMAND_MKDIR, ROOT, "d", 0755, NULL);
	command.seq = 0;
	command.name = testfs_text("d");
	command.target_name = testfs_text("e");
	command.user.uid = 1000;
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_ACCESS);
	command.seq = 0;
	command.user.uid = 0;
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_name_moves_within_its_directory),
		TEST(a_whiteout_takes_the_old_name),
		TEST(a_directory_moves_with_its_dot_dot),
		TEST(a_file_replaces_a_file),
		TEST(a_replaced_file_that_is_open_or_linked_lives_on),
		TEST(an_empty_directory_can_be_replaced_by_a_directory),
		TEST(kinds_do_not_replace_each_other),
		TEST(no_directory_goes_below_itself),
		TEST(an_empty_directory_does_not_go_into_itself),
		TEST(to_itself_or_to_its_other_link_does_nothing),
		TEST(noreplace_replaces_nothing),
		TEST(exchange_swaps_a_file_with_a_full_directory),
		TEST(a_directory_moves_as_deep_as_the_limit_and_no_deeper),
		TEST(a_logged_rename_without_the_limit_keeps_its_result),
		TEST(below_the_limit_directories_move_up_and_nearby_and_go),
		TEST(the_cost_of_a_rename_does_not_grow_beyond_the_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
