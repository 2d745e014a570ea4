/* The rights of users, decided when an entry is applied. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "storaged/core/auth/permissions.h"
#include "tests/unit/storaged/testfs.h"

static const uint8_t group_50[] = {50, 0, 0, 0};
static const struct command_user ann = {
	.uid = 1000, .gid = 1000, .groups = {group_50, 4}};
static const struct command_user bob = {.uid = 1001, .gid = 1001};

/* Ann's or Bob's command, with the state as all earlier entries left it. */
static enum rfs_err as(struct testfs *fs, const struct command_user *user,
		       struct command command)
{
	command.user = *user;
	return testfs_apply(fs, &command);
}

/* A command of root that makes something of that owner. */
static uint64_t make(struct testfs *fs, enum command_op op, uint64_t parent,
		     const char *name, uint32_t mode, uint32_t uid,
		     uint32_t gid)
{
	struct command command = {.op = op,
				  .ino = parent,
				  .name = testfs_text(name),
				  .mode = mode,
				  .uid = uid,
				  .gid = gid};

	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	return fs->result.attr.ino;
}

static struct command on_name(enum command_op op, uint64_t parent,
			      const char *name)
{
	return (struct command){
		.op = op, .ino = parent, .name = testfs_text(name)};
}

static struct command make_own(enum command_op op, uint64_t parent,
			       const char *name, uint32_t mode)
{
	struct command command = on_name(op, parent, name);

	command.mode = mode;
	command.uid = ann.uid;
	command.gid = ann.gid;
	return command;
}

static uint32_t mode_of(struct testfs *fs, uint64_t ino)
{
	struct inode attr;

	assert_int_equal(testfs_getattr(fs, ino, &attr), RFS_ERR_OK);
	return attr.mode & INODE_PERM_MASK;
}

/* ---- what other entries change meanwhile ------------------------------ */

/* Ann's put was under way, checked when the name was free. */
static void a_put_does_not_replace_a_file_made_meanwhile(void **state)
{
	struct testfs *fs = *state;
	uint64_t tmp = make(fs, COMMAND_MKDIR, INODE_ROOT, "tmp", 01777, 0, 0);
	struct command put = make_own(COMMAND_PUT, tmp, "f", 0644);
	uint8_t content[3];

	put.user = ann;
	put.data = testfs_text("ann");
	testfs_sha256("ann", 3, put.sha256);
	struct kv kv = testfs_begin_read(fs);

	put.session = fs->session;
	assert_int_equal(machine_foresee(&kv, &put), RFS_ERR_OK);
	testfs_end_read(fs);
	uint64_t roots = make(fs, COMMAND_CREATE, tmp, "f", 0600, 0, 0);

	assert_int_equal(testfs_write(fs, roots, 0, "top", 3), RFS_ERR_OK);
	assert_int_equal(testfs_apply(fs, &put), RFS_ERR_ACCESS);
	assert_int_equal(testfs_read(fs, roots, 0, content, 3), 3);
	assert_memory_equal(content, "top", 3);
}

static void
an_unlink_does_not_remove_a_file_renamed_there_meanwhile(void **state)
{
	struct testfs *fs = *state;
	uint64_t tmp = make(fs, COMMAND_MKDIR, INODE_ROOT, "tmp", 01777, 0, 0);
	struct command unlink = on_name(COMMAND_UNLINK, tmp, "anns");
	struct inode found;

	make(fs, COMMAND_CREATE, tmp, "anns", 0666, ann.uid, ann.gid);
	make(fs, COMMAND_CREATE, tmp, "roots", 0600, 0, 0);
	assert_int_equal(testfs_rename(fs, tmp, "roots", tmp, "anns", 0),
			 RFS_ERR_OK);
	assert_int_equal(as(fs, &ann, unlink), RFS_ERR_PERM);
	assert_int_equal(testfs_lookup(fs, tmp, "anns", &found), RFS_ERR_OK);
	assert_int_equal(found.uid, 0);
}

/* Entries of logs written before commands carried a user. */
static void a_command_without_a_user_is_not_asked(void **state)
{
	struct testfs *fs = *state;
	uint64_t secret = make(fs, COMMAND_CREATE, INODE_ROOT, "f", 0000, 0, 0);

	assert_int_equal(testfs_write(fs, secret, 0, "x", 1), RFS_ERR_OK);
	assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, INODE_ROOT, "f"),
			 RFS_ERR_OK);
}

/* The first answer counts, also if the rights have changed since. */
static void a_retry_is_not_foreseen_to_fail(void **state)
{
	struct testfs *fs = *state;
	uint64_t dir = make(fs, COMMAND_MKDIR, INODE_ROOT, "d", 0777, 0, 0);
	struct command put = make_own(COMMAND_PUT, dir, "f", 0400);

	put.user = ann;
	assert_int_equal(testfs_apply(fs, &put), RFS_ERR_OK);
	struct kv kv = testfs_begin_read(fs);

	assert_int_equal(machine_foresee(&kv, &put), RFS_ERR_OK);
	put.seq++;
	assert_int_equal(machine_foresee(&kv, &put), RFS_ERR_ACCESS);
	testfs_end_read(fs);
	put.seq--;
	assert_int_equal(testfs_apply(fs, &put), RFS_ERR_OK);
	assert_true(fs->result.duplicate);
}

static void nothing_is_changed_by_foreseeing(void **state)
{
	struct testfs *fs = *state;
	uint64_t dir = make(fs, COMMAND_MKDIR, INODE_ROOT, "d", 0777, 0, 0);
	struct command mkdir = make_own(COMMAND_MKDIR, dir, "new", 0755);
	struct inode found;

	mkdir.user = ann;
	mkdir.session = fs->session;
	mkdir.seq = fs->seq + 1;
	struct kv kv = testfs_begin_read(fs);

	assert_int_equal(machine_foresee(&kv, &mkdir), RFS_ERR_OK);
	testfs_end_read(fs);
	assert_int_equal(testfs_lookup(fs, dir, "new", &found), RFS_ERR_NOENT);
}

/* ---- rules ------------------------------------------------------------ */

static void set_gid_is_dropped_for_a_group_that_is_not_the_users(void **state)
{
	struct testfs *fs = *state;
	uint64_t foreign =
		make(fs, COMMAND_MKDIR, INODE_ROOT, "d", 02777, 0, 77);
	uint64_t own = make(fs, COMMAND_MKDIR, INODE_ROOT, "e", 02777, 0, 50);

	assert_int_equal(
		as(fs, &ann, make_own(COMMAND_CREATE, foreign, "f", 02755)),
		RFS_ERR_OK);
	assert_int_equal(fs->result.attr.gid, 77);
	assert_int_equal(fs->result.attr.mode & INODE_PERM_MASK, 0755);
	const struct command chmod = {.op = COMMAND_SETATTR,
				      .ino = fs->result.attr.ino,
				      .set_mask = COMMAND_SET_MODE,
				      .mode = 02711};

	assert_int_equal(as(fs, &ann, chmod), RFS_ERR_OK);
	assert_int_equal(fs->result.attr.mode & INODE_PERM_MASK, 0711);
	assert_int_equal(
		as(fs, &ann, make_own(COMMAND_CREATE, own, "f", 02755)),
		RFS_ERR_OK);
	assert_int_equal(fs->result.attr.mode & INODE_PERM_MASK, 02755);
}

static void a_stranger_clears_no_set_id_bits_by_naming_the_owner(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino =
		make(fs, COMMAND_CREATE, INODE_ROOT, "f", 06755, 1000, 1000);
	const struct command chown = {.op = COMMAND_SETATTR,
				      .ino = ino,
				      .set_mask = COMMAND_SET_UID,
				      .uid = 1000};

	assert_int_equal(as(fs, &bob, chown), RFS_ERR_PERM);
	assert_int_equal(mode_of(fs, ino), 06755);
	assert_int_equal(as(fs, &ann, chown), RFS_ERR_OK);
	assert_int_equal(mode_of(fs, ino), 0755);
}

static void truncation_by_another_user_clears_set_id_bits(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino =
		make(fs, COMMAND_CREATE, INODE_ROOT, "f", 06777, 1000, 1000);
	const struct command truncate = {.op = COMMAND_SETATTR,
					 .ino = ino,
					 .set_mask = COMMAND_SET_SIZE};

	assert_int_equal(as(fs, &bob, truncate), RFS_ERR_OK);
	assert_int_equal(mode_of(fs, ino), 0777);
}

static void only_safe_files_are_linked_by_strangers(void **state)
{
	static const struct {
		uint32_t mode;
		enum rfs_err err;
	} files[] = {
		{0666, RFS_ERR_OK},    {0644, RFS_ERR_PERM},
		{0622, RFS_ERR_PERM},  {04666, RFS_ERR_PERM},
		{02676, RFS_ERR_PERM}, {02666, RFS_ERR_OK},
	};
	struct testfs *fs = *state;
	uint64_t dir = make(fs, COMMAND_MKDIR, INODE_ROOT, "dir", 0777, 0, 0);

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		char name[2] = {(char)('a' + i), 0};
		struct command link = on_name(COMMAND_LINK, dir, name);

		link.target = make(fs, COMMAND_CREATE, INODE_ROOT, name,
				   files[i].mode, 1000, 1000);
		assert_int_equal(as(fs, &bob, link), files[i].err);
		link.name = testfs_text("own");
		assert_int_equal(as(fs, &ann, link), RFS_ERR_OK);
		assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, dir, "own"),
				 RFS_ERR_OK);
	}
}

static void an_exchange_needs_the_rights_on_both_sides(void **state)
{
	struct testfs *fs = *state;
	uint64_t tmp = make(fs, COMMAND_MKDIR, INODE_ROOT, "tmp", 01777, 0, 0);
	uint64_t home =
		make(fs, COMMAND_MKDIR, INODE_ROOT, "ann", 0755, 1000, 1000);
	struct command exchange = on_name(COMMAND_RENAME, home, "own");

	exchange.target = tmp;
	exchange.target_name = testfs_text("roots");
	exchange.flags = COMMAND_EXCHANGE;
	make(fs, COMMAND_CREATE, home, "own", 0644, 1000, 1000);
	make(fs, COMMAND_CREATE, tmp, "roots", 0666, 0, 0);
	assert_int_equal(as(fs, &ann, exchange), RFS_ERR_PERM);
	/* Ann's directory, but its ".." would be rewritten by its owner only.
	 */
	make(fs, COMMAND_MKDIR, tmp, "anns", 0555, 1000, 1000);
	exchange.target_name = testfs_text("anns");
	assert_int_equal(as(fs, &ann, exchange), RFS_ERR_ACCESS);
}

static void
attributes_of_root_are_hidden_and_user_ones_bound_to_types(void **state)
{
	struct testfs *fs = *state;
	uint64_t file =
		make(fs, COMMAND_CREATE, INODE_ROOT, "f", 0666, 1000, 1000);
	uint64_t fifo = make(fs, COMMAND_MKNOD, INODE_ROOT, "p",
			     INODE_TYPE_FIFO | 0666, 1000, 1000);
	uint64_t tmp = make(fs, COMMAND_MKDIR, INODE_ROOT, "tmp", 01777, 0, 0);
	struct inode attr;

	assert_int_equal(
		as(fs, &ann, on_name(COMMAND_SETXATTR, file, "trusted.a")),
		RFS_ERR_PERM);
	assert_int_equal(
		as(fs, &ann, on_name(COMMAND_SETXATTR, file, "user.a")),
		RFS_ERR_OK);
	assert_int_equal(
		as(fs, &ann, on_name(COMMAND_SETXATTR, fifo, "user.a")),
		RFS_ERR_PERM);
	assert_int_equal(as(fs, &ann, on_name(COMMAND_SETXATTR, tmp, "user.a")),
			 RFS_ERR_PERM);
	assert_int_equal(testfs_getattr(fs, file, &attr), RFS_ERR_OK);
	struct kv kv = testfs_begin_read(fs);

	assert_int_equal(permissions_get_xattr(&kv, &ann, &attr,
					       testfs_text("trusted.a")),
			 RFS_ERR_NODATA);
	testfs_end_read(fs);
	assert_true(permissions_hide_xattr(&ann, testfs_text("trusted.a")));
	assert_false(permissions_hide_xattr(&ann, testfs_text("user.a")));
}

static void every_group_counts(void **state)
{
	uint8_t groups[4 * COMMAND_GROUPS_MAX] = {0};
	struct command_user many = {
		.uid = 1000, .gid = 1000, .groups = {groups, sizeof(groups)}};
	struct testfs *fs = *state;
	const struct command write = {
		.op = COMMAND_WRITE,
		.ino = make(fs, COMMAND_CREATE, INODE_ROOT, "f", 0660, 0, 77),
	};

	assert_int_equal(as(fs, &many, write), RFS_ERR_ACCESS);
	groups[sizeof(groups) - 4] = 77;
	assert_int_equal(as(fs, &many, write), RFS_ERR_OK);
}

static void who_made_a_file_writes_to_it_whatever_its_mode(void **state)
{
	struct testfs *fs = *state;
	struct command_user first = ann;
	struct command write = {
		.op = COMMAND_WRITE,
		.ino = make(fs, COMMAND_CREATE, INODE_ROOT, "f", 0444, 1000,
			    1000),
	};

	assert_int_equal(as(fs, &ann, write), RFS_ERR_ACCESS);
	first.writes = true;
	assert_int_equal(as(fs, &first, write), RFS_ERR_OK);
	write.op = COMMAND_SETATTR;
	write.set_mask = COMMAND_SET_SIZE;
	assert_int_equal(as(fs, &first, write), RFS_ERR_OK);
}

int main(void)
{
#define RIGHTS_TEST(name)                                                      \
	cmocka_unit_test_setup_teardown(name, testfs_setup, testfs_teardown)
	const struct CMUnitTest tests[] = {
		RIGHTS_TEST(a_put_does_not_replace_a_file_made_meanwhile),
		RIGHTS_TEST(
			an_unlink_does_not_remove_a_file_renamed_there_meanwhile),
		RIGHTS_TEST(a_command_without_a_user_is_not_asked),
		RIGHTS_TEST(a_retry_is_not_foreseen_to_fail),
		RIGHTS_TEST(nothing_is_changed_by_foreseeing),
		RIGHTS_TEST(
			set_gid_is_dropped_for_a_group_that_is_not_the_users),
		RIGHTS_TEST(
			a_stranger_clears_no_set_id_bits_by_naming_the_owner),
		RIGHTS_TEST(truncation_by_another_user_clears_set_id_bits),
		RIGHTS_TEST(only_safe_files_are_linked_by_strangers),
		RIGHTS_TEST(an_exchange_needs_the_rights_on_both_sides),
		RIGHTS_TEST(
			attributes_of_root_are_hidden_and_user_ones_bound_to_types),
		RIGHTS_TEST(every_group_counts),
		RIGHTS_TEST(who_made_a_file_writes_to_it_whatever_its_mode),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
