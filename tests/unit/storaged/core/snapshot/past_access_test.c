/* Who may read the moments of the default window (rule V20). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/pastino.h"
#include "common/units.h"
#include "storaged/core/auth/permissions.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/core/snapshot/past_access.h"
#include "tests/unit/storaged/testfs.h"

#define ALICE 1001u
#define BOB   1002u
#define TEAM  2000u /* the group of both */

static void must(struct testfs *fs, struct command command)
{
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
}

static uint64_t last_tag(struct testfs *fs)
{
	struct kv kv = testfs_begin_read(fs);
	struct meta meta;

	assert_int_equal(meta_load(&kv, &meta), RFS_ERR_OK);
	testfs_end_read(fs);
	return meta.history.last_tag;
}

/* Either command also begins a moment. Returns its tag. */
static uint64_t window(struct testfs *fs, enum command_op op)
{
	must(fs, (struct command){.op = op,
				  .length = 3600 * NS_PER_SEC,
				  .offset = NS_PER_SEC});
	return last_tag(fs);
}

static uint64_t moment(struct testfs *fs)
{
	return window(fs, COMMAND_DEFAULT_WINDOW);
}

static void set(struct testfs *fs, uint64_t ino, uint32_t uid, uint32_t mode)
{
	must(fs,
	     (struct command){.op = COMMAND_SETATTR,
			      .ino = ino,
			      .set_mask = COMMAND_SET_UID | COMMAND_SET_GID |
					  COMMAND_SET_MODE,
			      .uid = uid,
			      .gid = TEAM,
			      .mode = mode});
}

static uint64_t make(struct testfs *fs, enum command_op op, uint64_t dir,
		     const char *name, uint32_t uid, uint32_t mode)
{
	uint64_t ino = 0;

	assert_int_equal(testfs_make(fs, op, dir, name, mode, &ino),
			 RFS_ERR_OK);
	set(fs, ino, uid, mode & INODE_PERM_MASK);
	return ino;
}

static uint64_t file(struct testfs *fs, uint64_t dir, const char *name,
		     uint32_t uid)
{
	return make(fs, COMMAND_CREATE, dir, name, uid, 0666);
}

static void drop(struct testfs *fs, enum command_op op, uint64_t dir,
		 const char *name)
{
	assert_int_equal(testfs_remove(fs, op, dir, name), RFS_ERR_OK);
}

/* Without a name: may the user read the inode? With one: is it shown there? */
static bool ask(struct testfs *fs, uint64_t tag, uint32_t uid, uint64_t ino,
		const char *name)
{
	const struct command_user who = {.uid = uid, .gid = TEAM};
	struct kv present = testfs_begin_read(fs), *kv;
	struct inode inode, found;
	struct past past;
	bool may;

	assert_int_equal(
		past_open(&past, &present, pastino_make(tag, ino), &kv),
		RFS_ERR_OK);
	assert_int_equal(inode_load(kv, ino, &inode), RFS_ERR_OK);
	if (name == NULL) {
		may = !past_access_allow(&past, &who, &inode, PERMISSIONS_READ);
	} else {
		assert_int_equal(
			query_lookup(kv, ino, testfs_text(name), &found),
			RFS_ERR_OK);
		may = past_access_shows(&past, &who, &inode, testfs_text(name),
					found.ino);
	}
	testfs_end_read(fs);
	return may;
}

static bool reads(struct testfs *fs, uint64_t tag, uint32_t uid, uint64_t ino)
{
	return ask(fs, tag, uid, ino, NULL);
}

static void only_root_and_the_owner_read_a_file(void **state)
{
	struct testfs *fs = *state;
	const uint64_t ino = file(fs, INODE_ROOT, "f", ALICE), tag = moment(fs);

	for (int round = 0; round < 2; round++) {
		assert_true(reads(fs, tag, 0, ino));
		assert_true(reads(fs, tag, ALICE, ino));
		assert_false(reads(fs, tag, BOB, ino));
		if (round == 0)
			drop(fs, COMMAND_UNLINK, INODE_ROOT, "f");
	}
}

static void a_later_chown_shuts_out_both_owners(void **state)
{
	struct testfs *fs = *state;
	const uint64_t ino = file(fs, INODE_ROOT, "f", ALICE), tag = moment(fs);

	/* The last of many versions counts once the file is deleted. */
	for (int i = 0; i < 50; i++) {
		set(fs, ino, ALICE, 0666);
		moment(fs);
	}
	set(fs, ino, BOB, 0666);
	assert_false(reads(fs, tag, ALICE, ino));
	assert_false(reads(fs, tag, BOB, ino));
	const uint64_t later = moment(fs);

	drop(fs, COMMAND_UNLINK, INODE_ROOT, "f");
	assert_false(reads(fs, tag, ALICE, ino));
	assert_false(reads(fs, tag, BOB, ino));
	assert_true(reads(fs, later, BOB, ino));
}

static void a_later_chmod_closes_a_directory(void **state)
{
	struct testfs *fs = *state;
	const uint64_t dir =
		make(fs, COMMAND_MKDIR, INODE_ROOT, "d", ALICE, 0770);
	const uint64_t tag = moment(fs);

	assert_true(reads(fs, tag, BOB, dir));
	set(fs, dir, ALICE, 0700);
	assert_false(reads(fs, tag, BOB, dir));
	moment(fs);
	drop(fs, COMMAND_RMDIR, INODE_ROOT, "d");
	assert_false(reads(fs, tag, BOB, dir));
	assert_false(ask(fs, tag, BOB, INODE_ROOT, "d"));
	assert_true(reads(fs, tag, ALICE, dir));
}

static void a_move_into_a_closed_place_closes_a_directory(void **state)
{
	struct testfs *fs = *state;
	const uint64_t dir = make(fs, COMMAND_MKDIR, INODE_ROOT, "d", 0, 0755);
	const uint64_t safe = make(fs, COMMAND_MKDIR, INODE_ROOT, "s", 0, 0755);
	const uint64_t inner = make(fs, COMMAND_MKDIR, safe, "i", 0, 0755);
	const uint64_t tag = moment(fs);

	assert_int_equal(testfs_rename(fs, INODE_ROOT, "d", inner, "d", 0),
			 RFS_ERR_OK);
	assert_true(reads(fs, tag, BOB, dir));
	set(fs, safe, 0, 0700);
	assert_false(reads(fs, tag, BOB, dir));
}

static void a_shared_directory_shows_no_deleted_names_of_others(void **state)
{
	struct testfs *fs = *state;
	const uint64_t dir =
		make(fs, COMMAND_MKDIR, INODE_ROOT, "d", BOB, 01777);

	file(fs, dir, "own", ALICE);
	file(fs, dir, "gone", 0);
	file(fs, dir, "replaced", 0);
	file(fs, dir, "stays", 0);
	make(fs, COMMAND_MKNOD, dir, "pipe", 0, INODE_TYPE_FIFO | 0666);
	make(fs, COMMAND_MKDIR, dir, "open", 0, 0755);
	const uint64_t shut = make(fs, COMMAND_MKDIR, dir, "shut", 0, 0700);
	const uint64_t tag = moment(fs);

	set(fs, shut, 0, 0755);
	moment(fs);
	drop(fs, COMMAND_UNLINK, dir, "own");
	drop(fs, COMMAND_UNLINK, dir, "gone");
	drop(fs, COMMAND_UNLINK, dir, "replaced");
	drop(fs, COMMAND_RMDIR, dir, "open");
	drop(fs, COMMAND_RMDIR, dir, "shut");
	file(fs, dir, "replaced", 0);
	assert_true(ask(fs, tag, ALICE, dir, "own"));
	assert_true(ask(fs, tag, ALICE, dir, "stays"));
	assert_true(ask(fs, tag, ALICE, dir, "open"));
	assert_false(ask(fs, tag, ALICE, dir, "gone"));
	assert_false(ask(fs, tag, ALICE, dir, "replaced"));
	assert_false(ask(fs, tag, ALICE, dir, "shut"));
	assert_false(ask(fs, tag, ALICE, dir, "pipe"));
	assert_true(ask(fs, tag, BOB, dir, "gone"));
}

static void a_copy_from_the_past_needs_the_owner(void **state)
{
	struct testfs *fs = *state;
	const uint64_t old = file(fs, INODE_ROOT, "f", ALICE);

	assert_int_equal(testfs_write(fs, old, 0, "secret", 6), RFS_ERR_OK);
	struct command copy = {.op = COMMAND_COPY,
			       .ino = file(fs, INODE_ROOT, "g", 0),
			       .target = pastino_make(moment(fs), old),
			       .user.uid = ALICE,
			       .length = 6};
	struct command of_bob = copy;

	of_bob.user.uid = BOB;
	assert_int_equal(testfs_apply(fs, &of_bob), RFS_ERR_ACCESS);
	must(fs, copy);
}

static void undo_points_are_private_and_snapshots_are_not(void **state)
{
	struct testfs *fs = *state;
	const uint64_t ino = file(fs, INODE_ROOT, "f", ALICE);
	const uint64_t first = moment(fs);

	must(fs, (struct command){.op = COMMAND_UNDO_POINT,
				  .target = BOB,
				  .user.uid = BOB,
				  .lease_ns = 60 * NS_PER_SEC});
	const uint64_t point = last_tag(fs);

	must(fs, (struct command){.op = COMMAND_SNAPSHOT,
				  .name = testfs_text("s")});
	const uint64_t snapshot = last_tag(fs);

	assert_false(reads(fs, point, BOB, ino));
	assert_true(reads(fs, snapshot, BOB, ino));
	must(fs, (struct command){.op = COMMAND_REMOVE_SNAPSHOT,
				  .name = testfs_text("s")});
	assert_false(reads(fs, snapshot, BOB, ino));

	/* An administrator's window opens only its own moments. */
	assert_true(reads(fs, window(fs, COMMAND_SET_WINDOW), BOB, ino));
	assert_false(reads(fs, first, BOB, ino));
	must(fs, (struct command){.op = COMMAND_SET_WINDOW});
	assert_false(reads(fs, point, BOB, ino));
}

static void forgotten_moments_are_marked_until_they_end(void **state)
{
	struct testfs *fs = *state;
	uint64_t tag = 0;
	struct past past;
	struct kv *kv;

	/* One entry ends only some of these moments. */
	for (uint32_t i = 0; i < 2 * HISTORY_REAP_BUSY; i++)
		tag = moment(fs);
	must(fs, (struct command){.op = COMMAND_FORGET});
	const uint64_t new_tag = last_tag(fs);
	struct kv present = testfs_begin_read(fs);

	assert_int_equal(past_open(&past, &present, pastino_make(tag, 1), &kv),
			 RFS_ERR_OK);
	assert_true(past.is_forgotten);
	assert_int_equal(
		past_open(&past, &present, pastino_make(new_tag, 1), &kv),
		RFS_ERR_OK);
	assert_false(past.is_forgotten);
	testfs_end_read(fs);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, testfs_setup, testfs_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(only_root_and_the_owner_read_a_file),
		TEST(a_later_chown_shuts_out_both_owners),
		TEST(a_later_chmod_closes_a_directory),
		TEST(a_move_into_a_closed_place_closes_a_directory),
		TEST(a_shared_directory_shows_no_deleted_names_of_others),
		TEST(a_copy_from_the_past_needs_the_owner),
		TEST(undo_points_are_private_and_snapshots_are_not),
		TEST(forgotten_moments_are_marked_until_they_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
