/* File delegations in the state machine (Q4 to Q6). The tree: /dir/file and
 * /dir/twin. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>

#include "storaged/core/record/stamp.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/leases.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

#define AS(who, ...)  run_as(who, (struct command){__VA_ARGS__})
#define RUN(who, ...) assert_int_equal(AS(who, __VA_ARGS__), RFS_ERR_OK)

static struct testfs *fs;
static uint64_t ann, bob; /* sessions */
static uint64_t dir, file, twin;

static enum rfs_err run_as(uint64_t session, struct command command)
{
	command.session = session;
	if (command_has_seq(command.op))
		command.seq = command.acked_below = ++fs->seq;
	if (command.op == COMMAND_WRITE_RANGES)
		testfs_sha256(command.data.data, command.data.bytes,
			      command.sha256);
	return testfs_apply(fs, &command);
}

static uint64_t join(void)
{
	RUN(0, .op = COMMAND_OPEN_SESSION, .lease_ns = INT64_MAX);
	return fs->result.value;
}

static uint64_t make(enum command_op op, uint64_t parent, const char *name)
{
	RUN(ann, .op = op, .ino = parent, .name = testfs_text(name),
	    .mode = 0755);
	return fs->result.attr.ino;
}

static int set_up(void **state)
{
	(void)state;
	fs = testfs_new();
	ann = join();
	bob = join();
	dir = make(COMMAND_MKDIR, INODE_ROOT, "dir");
	file = make(COMMAND_CREATE, dir, "file");
	twin = make(COMMAND_CREATE, dir, "twin");
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	testfs_free(fs);
	return 0;
}

static enum rfs_err try_take(uint64_t session, uint64_t ino)
{
	return AS(session, .op = COMMAND_HOLD_FILE, .ino = ino);
}

static void take(uint64_t ino)
{
	assert_int_equal(try_take(ann, ino), RFS_ERR_OK);
}

static void send_run(uint64_t session, enum command_op op, uint32_t flags,
		     uint64_t ino)
{
	uint8_t image[COMMAND_RUN_BYTES];
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, ino);
	writer_u64le(&w, ino);
	RUN(session, .op = op, .flags = flags, .data = {image, sizeof(image)});
}

static void give(uint64_t ino)
{
	send_run(ann, COMMAND_LEASE_RETURN, COMMAND_HOLD_FILES, ino);
}

/* Ann's delegation, if it has this file. Otherwise its number is 0. */
static struct hold held(uint64_t ino)
{
	struct kv kv = testfs_begin_read(fs);
	struct hold files;

	if (!leases_find_file(&kv, ann, ino, &files))
		files = (struct hold){.number = 0};
	testfs_end_read(fs);
	return files;
}

static bool may_read(uint64_t session, uint64_t ino)
{
	const struct delegations_ask ask = {.session = session, .ino = ino};
	struct kv kv = testfs_begin_read(fs);
	struct delegations_obstacle found;
	const bool is_in_way = delegations_find(&kv, &ask, &found);

	testfs_end_read(fs);
	return !is_in_way;
}

static enum rfs_err change(uint64_t session, uint64_t ino)
{
	return AS(session, .op = COMMAND_SETATTR, .ino = ino,
		  .set_mask = COMMAND_SET_SIZE, .size_bytes = 1);
}

static void a_reader_waits_and_recalls(void **state)
{
	(void)state;
	take(file);
	assert_int_equal(fs->changed_count, 1);
	assert_int_equal(fs->changed[0], file);
	assert_true(may_read(ann, file) && may_read(bob, twin));
	assert_false(may_read(bob, file) || may_read(0, file));
	RUN(0, .op = COMMAND_HOLD_RECALL, .target = file);
	assert_true(fs->effects.holds_recalled);
	assert_int_equal(held(file).wanted, file);
	give(file);
	assert_true(may_read(bob, file));
	assert_int_equal(held(0).number, 0);
}

static void changes_of_others_wait_for_the_return(void **state)
{
	(void)state;
	take(file);
	take(twin);
	assert_int_equal(change(ann, file), RFS_ERR_OK);
	RUN(bob, .op = COMMAND_OPEN, .ino = file);
	assert_false(held(file).recalled);
	assert_int_equal(change(bob, file), RFS_ERR_HELD);
	assert_true(held(file).recalled);
	assert_int_equal(try_take(bob, file), RFS_ERR_HELD);
	assert_int_equal(AS(bob, .op = COMMAND_UNLINK, .ino = dir,
			    .name = testfs_text("file")),
			 RFS_ERR_HELD);
	assert_int_equal(change(ann, file), RFS_ERR_OK);
	give(file);
	assert_int_equal(change(bob, file), RFS_ERR_OK);
	assert_int_not_equal(held(twin).number, 0);
	assert_false(held(twin).recalled);
}

static void a_recalled_delegation_does_not_grow(void **state)
{
	(void)state;
	take(file);
	assert_int_equal(change(bob, file), RFS_ERR_HELD);
	assert_int_equal(try_take(ann, twin), RFS_ERR_LOCKED);
	assert_int_equal(try_take(ann, file), RFS_ERR_LOCKED);
	assert_true(may_read(bob, twin));
}

static void only_a_break_ends_a_silent_holder(void **state)
{
	(void)state;
	take(file);
	RUN(0, .op = COMMAND_LEASE_BREAK, .offset = fs->index);
	assert_int_equal(change(bob, file), RFS_ERR_HELD);
	const uint64_t recall_index = fs->index;
	struct kv kv = testfs_begin_read(fs);

	assert_int_equal(leases_oldest_recall(&kv), recall_index);
	testfs_end_read(fs);
	fs->ts_ns += 2 * DELEGATIONS_SILENCE_NS;
	RUN(0, .op = COMMAND_LEASE_BREAK, .offset = recall_index - 1);
	assert_int_equal(change(bob, file), RFS_ERR_HELD);
	RUN(0, .op = COMMAND_LEASE_BREAK, .offset = recall_index);
	assert_int_equal(change(bob, file), RFS_ERR_OK);
	assert_int_equal(change(ann, file), RFS_ERR_OK);
}

static void it_ends_on_request_and_with_its_session(void **state)
{
	(void)state;
	take(file);
	RUN(ann, .op = COMMAND_LEASE_RETURN,
	    .flags = COMMAND_HOLD_FILES | COMMAND_HOLD_END);
	assert_true(may_read(bob, file));
	take(file);
	RUN(ann, .op = COMMAND_END_SESSION);
	assert_true(may_read(bob, file));
}

static void it_excludes_the_leases_of_others(void **state)
{
	(void)state;
	send_run(bob, COMMAND_LEASE, 0, file);
	assert_int_not_equal(try_take(ann, file), RFS_ERR_OK);
	assert_int_equal(fs->result.wait, MACHINE_WAIT_LEASE);
	send_run(bob, COMMAND_LEASE_RETURN, 0, file);
	take(file);
	send_run(bob, COMMAND_LEASE, 0, file);
	assert_int_equal(change(ann, file), RFS_ERR_OK);
}

static void it_is_not_the_lease_of_its_session(void **state)
{
	struct hold lease;

	(void)state;
	send_run(ann, COMMAND_LEASE, 0, file);
	take(file);
	give(file);
	struct kv kv = testfs_begin_read(fs);

	assert_true(leases_find(&kv, ann, &lease));
	assert_true(delegations_have(&kv, lease.number, file));
	testfs_end_read(fs);
	take(file);
	RUN(ann, .op = COMMAND_LEASE_RETURN, .flags = COMMAND_HOLD_END);
	assert_false(may_read(bob, file));
}

static void it_is_no_directory_delegation(void **state)
{
	struct hold hold = {.number = 0};
	uint64_t wanted;

	(void)state;
	take(file);
	const uint64_t number = held(file).number;

	assert_int_not_equal(AS(ann, .op = COMMAND_HOLD_NUMBERS,
				.target = number, .length = 10),
			     RFS_ERR_OK);
	assert_int_not_equal(
		AS(ann, .op = COMMAND_HOLD, .target = number, .ino = dir),
		RFS_ERR_OK);
	assert_int_equal(change(bob, file), RFS_ERR_HELD);
	struct kv kv = testfs_begin_read(fs);

	assert_false(delegations_next(&kv, &hold));
	assert_int_equal(delegations_recalled(&kv, ann, &wanted), 0);
	testfs_end_read(fs);
}

static void only_a_writer_of_a_regular_file_gets_it(void **state)
{
	(void)state;
	assert_int_equal(try_take(ann, dir), RFS_ERR_INVALID);
	assert_int_not_equal(try_take(ann, twin + 1), RFS_ERR_OK);
	assert_int_equal(AS(ann, .op = COMMAND_HOLD_FILE, .ino = file,
			    .user = {.uid = 7, .gid = 7}),
			 RFS_ERR_ACCESS);
	assert_int_equal(held(0).number, 0);
}

static void it_has_a_limited_number_of_rows(void **state)
{
	char name[16];

	(void)state;
	for (unsigned int i = 0; i <= 2 * LEASES_FILE_ROWS_MAX; i++) {
		snprintf(name, sizeof(name), "%u", i);
		const uint64_t ino = make(COMMAND_CREATE, dir, name);

		if (i % 2 == 1)
			take(ino);
	}
	assert_int_equal(try_take(ann, file), RFS_ERR_LIMIT);
}

/* --- stamps --- */

/* Returns the new modification time. */
static int64_t write_at(uint64_t session, uint64_t ino, int64_t stamp_ns)
{
	RUN(session, .op = COMMAND_WRITE_RANGES, .ino = ino,
	    .data = testfs_text("x"), .set_mask = COMMAND_SET_MTIME,
	    .mtime_ns = stamp_ns);
	assert_int_equal(fs->result.attr.ctime_ns, fs->result.attr.mtime_ns);
	return fs->result.attr.mtime_ns;
}

static void only_a_holders_stamp_counts(void **state)
{
	(void)state;
	take(file);
	const int64_t stamp_ns = fs->ts_ns + 5;

	fs->ts_ns += NS_PER_SEC;
	assert_int_equal(write_at(ann, file, stamp_ns), stamp_ns);
	assert_true(write_at(ann, twin, stamp_ns) > stamp_ns + NS_PER_MS);
	give(file);
	assert_true(write_at(bob, file, stamp_ns) > stamp_ns + NS_PER_MS);
}

static int64_t write_late(int64_t stamp_ns)
{
	RUN(ann, .op = COMMAND_WRITE_RANGES, .ino = file, .keeps_times = true,
	    .data = testfs_text("x"), .set_mask = COMMAND_SET_MTIME,
	    .mtime_ns = stamp_ns);
	return fs->result.attr.mtime_ns;
}

static void a_late_stamp_counts_if_the_file_has_no_later_change(void **state)
{
	const int64_t stamp_ns = fs->ts_ns + 5;

	(void)state;
	fs->ts_ns += 2 * STAMP_LATE_NS;
	assert_int_equal(write_late(stamp_ns), stamp_ns);
	assert_true(write_late(stamp_ns) > stamp_ns + STAMP_LATE_NS);

	const int64_t prompt_ns = fs->ts_ns + 5;

	fs->ts_ns += STAMP_LATE_NS / 2;
	assert_true(write_late(prompt_ns) > prompt_ns);
}

static void a_late_stamp_of_an_older_format_does_not_count(void **state)
{
	const int64_t stamp_ns = fs->ts_ns + 5;

	(void)state;
	fs->ts_ns += 2 * STAMP_LATE_NS;
	assert_true(write_at(ann, file, stamp_ns) > stamp_ns + STAMP_LATE_NS);
}

static void the_later_stamp_stays_unless_its_clock_is_wrong(void **state)
{
	(void)state;
	take(file);
	const int64_t stamp_ns = fs->ts_ns + 5;
	const int64_t wrong_ns = stamp_ns + 2 * STAMP_AHEAD_NS;

	assert_int_equal(write_at(ann, file, stamp_ns), stamp_ns);
	assert_int_equal(write_at(ann, file, stamp_ns - 1), stamp_ns);
	assert_true(write_at(ann, file, wrong_ns) < wrong_ns);
}

static void a_stamp_replaces_a_time_that_was_set_ahead(void **state)
{
	(void)state;
	take(file);
	RUN(ann, .op = COMMAND_SETATTR, .ino = file,
	    .set_mask = COMMAND_SET_MTIME, .mtime_ns = INT64_MAX / 2);
	const int64_t stamp_ns = fs->ts_ns + 5;

	assert_int_equal(write_at(ann, file, stamp_ns), stamp_ns);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_reader_waits_and_recalls),
		TEST(changes_of_others_wait_for_the_return),
		TEST(a_recalled_delegation_does_not_grow),
		TEST(only_a_break_ends_a_silent_holder),
		TEST(it_ends_on_request_and_with_its_session),
		TEST(it_excludes_the_leases_of_others),
		TEST(it_is_not_the_lease_of_its_session),
		TEST(it_is_no_directory_delegation),
		TEST(only_a_writer_of_a_regular_file_gets_it),
		TEST(it_has_a_limited_number_of_rows),
		TEST(only_a_holders_stamp_counts),
		TEST(a_late_stamp_counts_if_the_file_has_no_later_change),
		TEST(a_late_stamp_of_an_older_format_does_not_count),
		TEST(the_later_stamp_stays_unless_its_clock_is_wrong),
		TEST(a_stamp_replaces_a_time_that_was_set_ahead),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
