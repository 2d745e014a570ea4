/* Attributes of inodes: what a change sets, and what it leaves alone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "tests/unit/storaged/testfs.h"

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, testfs_setup, testfs_teardown)
#define ROOT INODE_ROOT

static uint64_t make_file(struct testfs *fs, uint32_t mode)
{
	uint64_t ino = 0;

	assert_int_equal(testfs_make(fs, COMMAND_CREATE, ROOT, "f", mode, &ino),
			 RFS_ERR_OK);
	return ino;
}

static struct command set(uint64_t ino, uint32_t mask)
{
	return (struct command){
		.op = COMMAND_SETATTR, .ino = ino, .set_mask = mask};
}

static void only_what_the_mask_names_is_set(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, 0644);
	struct command command = set(ino, COMMAND_SET_MODE | COMMAND_SET_ATIME);
	struct inode before, after;

	testfs_getattr(fs, ino, &before);
	command.mode = 0120600; /* the type is not changed by this */
	command.atime_ns = 12;
	command.uid = 99;
	command.mtime_ns = 13;
	command.size_bytes = 14;
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	after = fs->result.attr;
	assert_int_equal(after.mode, INODE_TYPE_REGULAR | 0600);
	assert_int_equal(after.atime_ns, 12);
	assert_int_equal(after.uid, before.uid);
	assert_int_equal(after.mtime_ns, before.mtime_ns);
	assert_int_equal(after.size_bytes, before.size_bytes);
	assert_int_equal(after.ctime_ns, fs->ts_ns);
	assert_int_equal(after.version, fs->index);
}

static void now_is_the_time_of_the_entry(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, 0644);
	struct command command =
		set(ino, COMMAND_SET_ATIME_NOW | COMMAND_SET_MTIME_NOW);

	command.atime_ns = command.mtime_ns = 1;
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	assert_int_equal(fs->result.attr.atime_ns, fs->ts_ns);
	assert_int_equal(fs->result.attr.mtime_ns, fs->ts_ns);
}

static void an_empty_mask_changes_nothing(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, 0644);
	struct command command = set(ino, 0);
	struct inode before;

	testfs_getattr(fs, ino, &before);
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	assert_memory_equal(&fs->result.attr, &before, sizeof(before));
	assert_int_equal(fs->changed_count, 0);
	command = set(4711, 0);
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_NOENT);
}

static void a_new_owner_drops_set_uid_and_set_gid(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, 06755);
	struct command command = set(ino, COMMAND_SET_UID | COMMAND_SET_GID);

	command.uid = 5;
	command.gid = 6;
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	assert_int_equal(fs->result.attr.mode, INODE_TYPE_REGULAR | 0755);
	assert_int_equal(fs->result.attr.uid, 5);
	assert_int_equal(fs->result.attr.gid, 6);
	command = set(ino, COMMAND_SET_UID | COMMAND_SET_MODE);
	command.mode = 04711;
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	assert_int_equal(fs->result.attr.mode, INODE_TYPE_REGULAR | 04711);
}

static void writing_drops_privileges_when_asked(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, 06755);
	struct command write = {
		.op = COMMAND_WRITE, .ino = ino, .data = testfs_text("x")};

	testfs_sha256("x", 1, write.sha256);
	testfs_apply(fs, &write);
	assert_int_equal(fs->result.attr.mode, INODE_TYPE_REGULAR | 06755);
	write.seq = 0;
	write.flags = COMMAND_KILLPRIV;
	testfs_apply(fs, &write);
	assert_int_equal(fs->result.attr.mode, INODE_TYPE_REGULAR | 0755);
}

static enum rfs_err write_if_alone(struct testfs *fs, enum command_op op,
				   uint64_t ino, uint64_t base_version)
{
	struct command write = {.op = op,
				.ino = ino,
				.flags = COMMAND_IF_ALONE,
				.base_version = base_version,
				.data = testfs_text("x")};

	testfs_sha256("x", 1, write.sha256);
	return testfs_apply(fs, &write);
}

static void only_its_own_series_may_precede_a_write(void **state)
{
	struct testfs *fs = *state;
	const uint64_t ino = make_file(fs, 0644), base = fs->index;
	const uint64_t session = fs->session;
	struct command open = {.op = COMMAND_OPEN_SESSION,
			       .lease_ns = INT64_C(1) << 40};

	assert_int_equal(write_if_alone(fs, COMMAND_WRITE, ino, base),
			 RFS_ERR_OK);
	assert_int_equal(write_if_alone(fs, COMMAND_WRITE_RANGES, ino, base),
			 RFS_ERR_OK);
	assert_int_equal(
		write_if_alone(fs, COMMAND_WRITE_RANGES, ino, base - 1),
		RFS_ERR_CHANGED);
	assert_int_equal(testfs_apply(fs, &open), RFS_ERR_OK);
	fs->session = fs->result.value;
	assert_int_equal(write_if_alone(fs, COMMAND_WRITE, ino, base),
			 RFS_ERR_CHANGED);
	assert_int_equal(testfs_write(fs, ino, 0, "y", 1), RFS_ERR_OK);
	fs->session = session;
	assert_int_equal(write_if_alone(fs, COMMAND_WRITE, ino, base),
			 RFS_ERR_CHANGED);
}

static uint32_t traits_after_loss(struct testfs *fs, uint64_t ino)
{
	struct command mark = {
		.op = COMMAND_WRITE, .ino = ino, .flags = COMMAND_LOST};

	assert_int_equal(testfs_apply(fs, &mark), RFS_ERR_OK);
	assert_int_equal(fs->result.attr.version, fs->index);
	return (uint32_t)fs->result.attr.traits;
}

static uint32_t traits_at_size(struct testfs *fs, uint64_t ino, uint64_t bytes)
{
	assert_int_equal(testfs_truncate(fs, ino, bytes), RFS_ERR_OK);
	return (uint32_t)fs->result.attr.traits;
}

static void a_loss_stays_until_a_writer_accepts_it(void **state)
{
	struct testfs *fs = *state;
	const uint64_t ino = make_file(fs, 0644);
	struct command copy = {.op = COMMAND_COPY,
			       .ino = ino,
			       .target = ino,
			       .offset = 1000,
			       .length = 10};

	assert_int_equal(traits_after_loss(fs, ino), 0);
	assert_int_equal(traits_at_size(fs, ino, 100), 0);
	assert_int_equal(traits_after_loss(fs, ino), INODE_HAS_LOSS);
	assert_int_equal(testfs_apply(fs, &copy), RFS_ERR_NOTSUP);
	assert_int_equal(traits_at_size(fs, ino, 200), INODE_HAS_LOSS);
	assert_int_equal(traits_at_size(fs, ino, 50), INODE_HAS_LOSS);
	assert_int_equal(traits_at_size(fs, ino, 50), 0);
	assert_int_equal(traits_after_loss(fs, ino), INODE_HAS_LOSS);
	assert_int_equal(traits_at_size(fs, ino, 0), 0);
}

static void set_gid_without_group_execute_stays(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, 06744);
	struct command command = set(ino, COMMAND_SET_SIZE);

	command.flags = COMMAND_KILLPRIV;
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	assert_int_equal(fs->result.attr.mode, INODE_TYPE_REGULAR | 02744);
}

static void truncating_to_the_same_size_still_stamps(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, 0644);
	struct command command = set(ino, COMMAND_SET_SIZE | COMMAND_SET_MTIME);

	testfs_truncate(fs, ino, 0);
	assert_int_equal(fs->result.attr.mtime_ns, fs->ts_ns);
	assert_int_equal(fs->result.attr.ctime_ns, fs->ts_ns);
	command.mtime_ns = 44;
	command.size_bytes = 10;
	testfs_apply(fs, &command);
	assert_int_equal(fs->result.attr.mtime_ns, 44);
	assert_int_equal(fs->result.attr.size_bytes, 10);
}

static void writing_nothing_changes_nothing(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, 0644);
	struct inode before;

	testfs_getattr(fs, ino, &before);
	assert_int_equal(testfs_write(fs, ino, 100, "", 0), RFS_ERR_OK);
	assert_memory_equal(&fs->result.attr, &before, sizeof(before));
}

/* As if the attributes had been set by an entry of their own. */
static void written_and_set_in_one_step(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, 06755);
	struct command command = set(ino, COMMAND_SET_MODE | COMMAND_SET_UID |
						  COMMAND_SET_MTIME);

	command.op = COMMAND_WRITE_SET;
	command.mode = 0640;
	command.uid = 5;
	command.mtime_ns = 44;
	command.offset = 3;
	command.data = testfs_text("data");
	testfs_sha256(command.data.data, command.data.bytes, command.sha256);
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	assert_int_equal(fs->result.value, 3);
	assert_int_equal(fs->result.attr.size_bytes, 7);
	assert_int_equal(fs->result.attr.mode, INODE_TYPE_REGULAR | 0640);
	assert_int_equal(fs->result.attr.uid, 5);
	assert_int_equal(fs->result.attr.mtime_ns, 44);
	assert_int_equal(fs->result.attr.ctime_ns, fs->ts_ns);
}

static void times_of_entries_rise_so_ctimes_do(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, 0644);
	int64_t last = 0;

	for (int i = 0; i < 10; i++) {
		testfs_append(fs, ino, "x", 1);
		assert_true(fs->result.attr.ctime_ns > last);
		last = fs->result.attr.ctime_ns;
	}
}

static enum rfs_err was_read(struct testfs *fs, uint64_t ino, uint64_t version,
			     uint32_t uid)
{
	uint8_t image[COMMAND_ACCESSED_BYTES];
	struct command command = {.op = COMMAND_ACCESSED,
				  .user = {.uid = uid, .gid = uid},
				  .data = {image, sizeof(image)}};
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, ino);
	writer_u64le(&w, version);
	return testfs_apply(fs, &command);
}

/* A file that changed after it was read must look unread: mail programs go by
 * that. */
static void an_access_counts_for_the_version_that_was_read(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, 0640);
	struct inode before, after;

	testfs_getattr(fs, ino, &before);
	testfs_append(fs, ino, "x", 1);
	assert_int_equal(was_read(fs, ino, before.version, 0), RFS_ERR_OK);
	testfs_getattr(fs, ino, &after);
	assert_int_equal(after.atime_ns, before.atime_ns);
	assert_int_equal(fs->changed_count, 0);

	before = after;
	assert_int_equal(was_read(fs, ino, before.version, 77), RFS_ERR_OK);
	assert_int_equal(was_read(fs, 99, 1, 0), RFS_ERR_OK);
	testfs_getattr(fs, ino, &after);
	assert_int_equal(after.atime_ns, before.atime_ns);
	assert_int_equal(was_read(fs, ino, before.version, 0), RFS_ERR_OK);
	testfs_getattr(fs, ino, &after);
	assert_int_equal(after.atime_ns, fs->ts_ns);
	assert_int_equal(after.ctime_ns, before.ctime_ns);
	assert_int_equal(after.version, before.version);
	assert_int_equal(fs->changed_count, 1);
}

static int64_t atime_after_read_at(struct testfs *fs, uint64_t ino,
				   int64_t read_ns)
{
	uint8_t image[COMMAND_ACCESSED_TIMED_BYTES];
	struct command command = {.op = COMMAND_ACCESSED,
				  .data = {image, sizeof(image)}};
	struct inode inode;
	struct writer w;

	testfs_getattr(fs, ino, &inode);
	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, ino);
	writer_u64le(&w, inode.version);
	writer_u64le(&w, (uint64_t)read_ns);
	assert_int_equal(command_version(&command), COMMAND_VERSION_READ_TIMES);
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	testfs_getattr(fs, ino, &inode);
	return inode.atime_ns;
}

static void the_time_of_a_read_counts_up_to_that_of_the_entry(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, 0640);
	const int64_t read_ns = fs->ts_ns + 1;

	testfs_append(fs, ino, "x", 1);
	assert_int_equal(atime_after_read_at(fs, ino, read_ns), read_ns);
	assert_int_equal(atime_after_read_at(fs, ino, read_ns - 1), read_ns);
	const int64_t limited_ns = atime_after_read_at(fs, ino, INT64_MAX);

	assert_int_equal(limited_ns, fs->ts_ns);
}

/* Moving is one step, so its cost is limited. */
static void a_range_is_not_moved_with_too_much_behind_it(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, 0644);
	struct command copy = {.op = COMMAND_COPY, .ino = ino, .target = ino};
	struct command move = {.op = COMMAND_FALLOCATE,
			       .ino = ino,
			       .flags = COMMAND_INSERT,
			       .length = 10};
	struct inode inode;

	/* Single bytes with holes between them, and copies of those. */
	for (uint64_t i = 0; i < 256; i++)
		testfs_write(fs, ino, 2 * i, "x", 1);
	testfs_truncate(fs, ino, 512);
	copy.length = 512;
	for (copy.offset = 512; copy.offset <= 65536; copy.offset += 512) {
		copy.seq = 0;
		assert_int_equal(testfs_apply(fs, &copy), RFS_ERR_OK);
		assert_int_equal(fs->result.value, 512);
	}
	testfs_getattr(fs, ino, &inode);
	assert_int_equal(testfs_apply(fs, &move), RFS_ERR_FBIG);
	move.offset = inode.size_bytes - 100;
	move.seq = 0;
	assert_int_equal(testfs_apply(fs, &move), RFS_ERR_OK);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(only_what_the_mask_names_is_set),
		TEST(an_access_counts_for_the_version_that_was_read),
		TEST(the_time_of_a_read_counts_up_to_that_of_the_entry),
		TEST(a_range_is_not_moved_with_too_much_behind_it),
		TEST(now_is_the_time_of_the_entry),
		TEST(an_empty_mask_changes_nothing),
		TEST(a_new_owner_drops_set_uid_and_set_gid),
		TEST(writing_drops_privileges_when_asked),
		TEST(only_its_own_series_may_precede_a_write),
		TEST(a_loss_stays_until_a_writer_accepts_it),
		TEST(set_gid_without_group_execute_stays),
		TEST(truncating_to_the_same_size_still_stamps),
		TEST(writing_nothing_changes_nothing),
		TEST(written_and_set_in_one_step),
		TEST(times_of_entries_rise_so_ctimes_do),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
