/* COMMAND_CLONE. halts_test mixes it with all other commands. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>

#include "common/clone_list.h"
#include "common/pastino.h"
#include "storaged/core/record/chunkmap.h"
#include "storaged/core/tree/clone.h"
#include "tests/unit/storaged/testfs.h"

#define PAST(ino) pastino_make(1, ino)
#define RUN(fs, ...)                                                           \
	assert_int_equal(testfs_apply(fs, &(struct command){__VA_ARGS__}),     \
			 RFS_ERR_OK)

static uint8_t list[4096];
static size_t list_bytes;

static void add(uint64_t source, uint64_t dir, const char *name)
{
	struct writer w;

	writer_init(&w, list + list_bytes, sizeof(list) - list_bytes);
	clone_list_put(
		&w, &(struct clone_list_item){source, dir, testfs_text(name)});
	list_bytes += writer_bytes(&w);
}

static struct command take_list(void)
{
	const struct command command = {.op = COMMAND_CLONE,
					.data = {list, list_bytes}};

	list_bytes = 0;
	return command;
}

static struct clone_list_result send_list(struct testfs *fs,
					  enum rfs_err wanted)
{
	struct command command = take_list();

	assert_int_equal(testfs_apply(fs, &command), wanted);
	return clone_list_unpack(fs->result.value);
}

static uint64_t make(struct testfs *fs, enum command_op op, const char *name,
		     uint32_t mode)
{
	uint64_t ino = 0;

	assert_int_equal(testfs_make(fs, op, INODE_ROOT, name, mode, &ino), 0);
	return ino;
}

/* Each byte is an extent. */
static uint64_t make_file(struct testfs *fs, const char *name, uint64_t bytes)
{
	const uint64_t ino = make(fs, COMMAND_CREATE, name, 0640);

	assert_int_equal(testfs_write(fs, ino, 0, "x", 1), RFS_ERR_OK);
	for (uint64_t at = 1; at < bytes; at += fs->result.value)
		RUN(fs, .op = COMMAND_COPY, .ino = ino, .target = ino,
		    .offset = at, .length = bytes - at);
	return ino;
}

static void freeze(struct testfs *fs)
{
	RUN(fs, .op = COMMAND_SNAPSHOT, .name = testfs_text("s"));
}

static struct inode attr_of(struct testfs *fs, uint64_t ino)
{
	struct inode attr;

	assert_int_equal(testfs_getattr(fs, ino, &attr), RFS_ERR_OK);
	return attr;
}

static void a_copy_is_its_source_at_the_moment(void **state)
{
	struct testfs *fs = *state;
	const uint64_t dir = make(fs, COMMAND_MKDIR, "dir", 02770);
	const uint64_t file = make_file(fs, "file", 3);
	char text[8] = "";

	RUN(fs, .op = COMMAND_SETATTR, .ino = file, .set_mask = COMMAND_SET_GID,
	    .gid = 77);
	RUN(fs, .op = COMMAND_SETXATTR, .ino = file,
	    .name = testfs_text("user.a"), .data = testfs_text("b"));
	freeze(fs);
	assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, INODE_ROOT, "file"),
			 0);
	add(PAST(dir), INODE_ROOT, "copy");
	add(PAST(file), CLONE_LIST_EARLIER, "file");
	add(CLONE_LIST_EARLIER + 1, CLONE_LIST_EARLIER, "link");
	add(PAST(dir), CLONE_LIST_EARLIER, "below");
	struct command command = take_list();

	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	assert_true(fs->result.duplicate);
	const struct clone_list_result done =
		clone_list_unpack(fs->result.value);
	const struct inode copy = attr_of(fs, done.first_ino + 1);

	assert_int_equal(done.count, 4);
	assert_int_equal(copy.version, fs->index - 1);
	assert_int_equal(copy.gid, 77);
	assert_int_equal(copy.nlink, 2);
	assert_int_equal(copy.xattr_bytes, 7);
	assert_int_equal(attr_of(fs, done.first_ino).mtime_ns,
			 attr_of(fs, dir).mtime_ns);
	assert_int_equal(attr_of(fs, done.first_ino + 3).parent,
			 done.first_ino);
	RUN(fs, .op = COMMAND_REMOVE_SNAPSHOT, .name = testfs_text("s"));
	assert_int_equal(testfs_read(fs, copy.ino, 0, text, sizeof(text)), 3);
	assert_string_equal(text, "xxx");
	add(PAST(dir), INODE_ROOT, "late");
	send_list(fs, RFS_ERR_NOENT);
}

static void an_entry_does_limited_work(void **state)
{
	struct testfs *fs = *state;
	const uint64_t most = make_file(fs, "most", CHUNKMAP_COPY_MAX);
	const uint64_t more = make_file(fs, "more", CHUNKMAP_COPY_MAX + 1);

	freeze(fs);
	for (char name[] = "a"; name[0] < 'g'; name[0]++)
		add(PAST(most), INODE_ROOT, name);
	assert_int_equal(send_list(fs, RFS_ERR_OK).count,
			 CLONE_RECORDS_MAX / CHUNKMAP_COPY_MAX);
	add(PAST(more), INODE_ROOT, "bare");
	add(PAST(most), INODE_ROOT, "next");
	const struct clone_list_result done = send_list(fs, RFS_ERR_OK);

	assert_true(done.is_last_bare);
	assert_int_equal(done.count, 1);
	assert_int_equal(attr_of(fs, done.first_ino).size_bytes, 0);
}

static void a_quota_holds(void **state)
{
	struct testfs *fs = *state;
	const uint64_t dir = make(fs, COMMAND_MKDIR, "dir", 0700);
	const uint64_t file = make_file(fs, "file", 4);

	RUN(fs, .op = COMMAND_SET_QUOTA, .target = dir, .size_bytes = 6);
	freeze(fs);
	add(PAST(file), dir, "fits");
	add(PAST(file), dir, "bare");
	const struct clone_list_result done = send_list(fs, RFS_ERR_OK);

	assert_true(done.is_last_bare);
	assert_int_equal(done.count, 2);
}

static void an_item_waits_for_a_delegation(void **state)
{
	struct testfs *fs = *state;
	const uint64_t dir = make(fs, COMMAND_MKDIR, "dir", 0700);

	freeze(fs);
	RUN(fs, .op = COMMAND_HOLD, .ino = dir);
	RUN(fs, .op = COMMAND_OPEN_SESSION, .node = 1, .lease_ns = 10000000000);
	fs->session = fs->result.value;
	add(PAST(dir), INODE_ROOT, "free");
	add(PAST(dir), dir, "held");
	assert_int_equal(send_list(fs, RFS_ERR_OK).count, 1);
	add(PAST(dir), dir, "held");
	send_list(fs, RFS_ERR_HELD);
}

static void users_and_bad_lists_are_refused(void **state)
{
	freeze(*state);
	add(PAST(INODE_ROOT), INODE_ROOT, "name");
	struct command command = take_list();

	command.user.uid = 7;
	assert_int_equal(testfs_apply(*state, &command), RFS_ERR_PERM);
	list[command.data.bytes - 1] = '/';
	do
		assert_int_equal(command_check(&command), RFS_ERR_INVALID);
	while (command.data.bytes-- > 0);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, testfs_setup, testfs_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_copy_is_its_source_at_the_moment),
		TEST(an_entry_does_limited_work),
		TEST(a_quota_holds),
		TEST(an_item_waits_for_a_delegation),
		TEST(users_and_bad_lists_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
