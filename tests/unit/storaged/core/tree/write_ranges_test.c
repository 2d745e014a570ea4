/* COMMAND_WRITE_RANGES: one chunk goes to several places of a file (Q3). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "common/pastino.h"
#include "common/prng.h"
#include "storaged/core/record/chunkmap.h"
#include "storaged/core/record/meta.h"
#include "storaged/core/snapshot/past.h"
#include "tests/unit/storaged/ranges.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

#define TRY(...) testfs_apply(fs, &(struct command){__VA_ARGS__})
#define RUN(...) assert_int_equal(TRY(__VA_ARGS__), RFS_ERR_OK)
#define USER	 1000u
#define SIZE	 2048u

static struct testfs *fs;
static uint64_t file;
static const uint8_t zeros[SIZE];

static int set_up(void **state)
{
	(void)state;
	fs = testfs_new();
	RUN(.op = COMMAND_ADOPT_BOUNDS);
	RUN(.op = COMMAND_CREATE, .ino = INODE_ROOT, .name = testfs_text("f"),
	    .uid = USER, .mode = 0644);
	file = fs->result.attr.ino;
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	testfs_free(fs);
	return 0;
}

static struct command command_of(struct bytes ranges, const void *data,
				 size_t bytes)
{
	struct command command = {.op = COMMAND_WRITE_RANGES,
				  .ino = file,
				  .ranges = ranges,
				  .data = {data, bytes}};

	testfs_sha256(data, bytes, command.sha256);
	return command;
}

static enum rfs_err scatter(struct bytes ranges, const void *data, size_t bytes)
{
	struct command command = command_of(ranges, data, bytes);

	return testfs_apply(fs, &command);
}

static struct inode stat_file(void)
{
	struct inode attr;

	assert_int_equal(testfs_getattr(fs, file, &attr), RFS_ERR_OK);
	return attr;
}

static void assert_content(const void *content, size_t bytes)
{
	uint8_t seen[SIZE];

	assert_int_equal(testfs_read(fs, file, 0, seen, SIZE), bytes);
	assert_memory_equal(seen, content, bytes);
}

static void settle(void)
{
	while (testfs_state(fs).trash_count || testfs_state(fs).history_work_ns)
		RUN(.op = COMMAND_NOOP);
}

static void content_and_blocks_agree_with_a_flat_array(void **state)
{
	uint8_t model[SIZE] = {0}, data[SIZE];
	size_t size = 0, allocated = 0;
	struct prng prng;

	(void)state;
	prng_seed(&prng, 1);
	for (int round = 0; round < 200; round++) {
		const size_t offset = prng_below(&prng, 1000);
		const uint32_t bytes = 1 + (uint32_t)prng_below(&prng, 20);
		const size_t step = bytes + prng_below(&prng, 80);
		const size_t count = 1 + prng_below(&prng, 8);

		for (size_t i = 0; i < count * bytes; i++) {
			const size_t at = offset + i / bytes * step + i % bytes;

			allocated += model[at] == 0;
			model[at] = (uint8_t)(1 + prng_below(&prng, 255));
			data[i] = model[at];
			size = at < size ? size : at + 1;
		}
		assert_int_equal(scatter(RANGES(offset, bytes, step, count),
					 data, count * bytes),
				 RFS_ERR_OK);
		assert_int_equal(stat_file().allocated_bytes, allocated);
		assert_content(model, size);
		testfs_check(fs);
	}
}

static void a_stored_chunk_stays_until_its_last_range_goes(void **state)
{
	struct command command = {.op = COMMAND_WRITE_RANGES,
				  .ino = file,
				  .ranges = RANGES(0, 2, 4, 2)};

	(void)state;
	testfs_pieces(fs, &command, "abcd", 4, 4);
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	assert_int_equal(testfs_write(fs, file, 0, "xx", 2), RFS_ERR_OK);
	settle();
	assert_content("xx\0\0cd", 6);
	assert_int_equal(testfs_write(fs, file, 4, "yy", 2), RFS_ERR_OK);
	settle();
	assert_false(testfs_holds(fs, command.pieces[0].chunk));
}

static void without_a_table_it_is_a_write_or_an_append(void **state)
{
	struct command command = command_of((struct bytes){0}, "ab", 2);

	(void)state;
	command.offset = 1;
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	command = command_of((struct bytes){0}, "c", 1);
	command.flags = COMMAND_APPEND;
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	assert_content("\0abc", 4);
}

static void a_quota_counts_only_new_bytes(void **state)
{
	(void)state;
	RUN(.op = COMMAND_SET_QUOTA, .flags = COMMAND_QUOTA_USER,
	    .target = USER, .size_bytes = 6);
	settle();
	assert_int_equal(scatter(RANGES(0, 2, 4, 2), "abcd", 4), RFS_ERR_OK);
	assert_int_equal(scatter(RANGES(0, 4, 4, 2), "12345678", 8),
			 RFS_ERR_DQUOT);
	assert_content("ab\0\0cd", 6);
	assert_int_equal(scatter(RANGES(1, 2, 4, 2), "1234", 4), RFS_ERR_OK);
	assert_int_equal(scatter(RANGES(0, 1, 4, 2), "xy", 2), RFS_ERR_OK);
	assert_content("x12\0y34", 7);
}

/* SIZE extents of one byte. */
static void fragment(void)
{
	for (uint64_t at = 0; at < SIZE; at += COMMAND_RANGES_MAX)
		assert_int_equal(scatter(RANGES(at, 1, 1, COMMAND_RANGES_MAX),
					 zeros, COMMAND_RANGES_MAX),
				 RFS_ERR_OK);
}

static void too_many_extents_change_nothing(void **state)
{
	const uint32_t half = CHUNKMAP_SCATTER_MAX / 2;
	uint8_t ones[SIZE];

	(void)state;
	memset(ones, 1, sizeof(ones));
	fragment();
	const uint64_t version = stat_file().version;

	assert_int_equal(scatter(RANGES(0, half + 1, 1000, 2), ones,
				 2 * (size_t)(half + 1)),
			 RFS_ERR_LIMIT);
	assert_int_equal(stat_file().version, version);
	assert_content(zeros, SIZE);
	testfs_check(fs);
	assert_int_equal(
		scatter(RANGES(0, half, 1000, 2), ones, 2 * (size_t)half),
		RFS_ERR_OK);
}

static void ranges_wait_for_a_remap(void **state)
{
	uint8_t model[SIZE] = {[0] = 'a', [SIZE - 2] = 'b'};
	unsigned int waits = 0;

	(void)state;
	fragment();
	RUN(.op = COMMAND_FALLOCATE, .ino = file, .offset = 1,
	    .length = SIZE - 1, .flags = COMMAND_PUNCH | COMMAND_KEEP_SIZE);
	while (scatter(RANGES(0, 1, SIZE - 2, 2), "ab", 2) != RFS_ERR_OK) {
		assert_int_equal(fs->result.wait, MACHINE_WAIT_REMAP);
		assert_in_range(++waits, 1, 100);
	}
	assert_int_not_equal(waits, 0);
	settle();
	assert_content(model, SIZE);
}

static void a_snapshot_keeps_what_ranges_replace(void **state)
{
	struct chunkmap_extent extent;
	struct inode then;
	struct past past;
	struct meta meta;

	(void)state;
	assert_int_equal(testfs_write(fs, file, 0, "before", 6), RFS_ERR_OK);
	RUN(.op = COMMAND_SNAPSHOT, .name = testfs_text("s"));
	assert_int_equal(scatter(RANGES(0, 3, 3, 3), "123456789", 9),
			 RFS_ERR_OK);
	settle();
	assert_content("123456789", 9);
	struct kv present = testfs_begin_read(fs), *kv;

	assert_int_equal(meta_load(&present, &meta), RFS_ERR_OK);
	assert_int_equal(past_open(&past, &present,
				   pastino_make(meta.history.last_tag, file),
				   &kv),
			 RFS_ERR_OK);
	assert_int_equal(inode_load(kv, file, &then), RFS_ERR_OK);
	assert_int_equal(chunkmap_seek(kv, then.map, 0, &extent), RFS_ERR_OK);
	testfs_end_read(fs);
	assert_int_equal(then.size_bytes, 6);
	assert_int_equal(extent.start, 0);
	assert_int_equal(extent.end, 6);
	assert_true(testfs_holds(fs, extent.chunk));
}

static enum rfs_err check(struct command command)
{
	command.session = command.seq = command.acked_below = 1;
	return command_check(&command);
}

static enum rfs_err check_table(struct bytes ranges, size_t bytes)
{
	return check(command_of(ranges, zeros, bytes));
}

static void malformed_tables_are_refused(void **state)
{
	const size_t most = COMMAND_RANGES_MAX;
	struct command command;

	(void)state;
	assert_int_equal(check_table(RANGES(0, 1, 1, most), most), RFS_ERR_OK);
	assert_int_equal(check_table(RANGES(0, 1, 1, most + 1), most + 1),
			 RFS_ERR_INVALID);
	assert_int_equal(check_table(RANGES(0, 2, 1, 2), 4), RFS_ERR_INVALID);
	assert_int_equal(check_table(RANGES(9, 1, (uint64_t)-5, 2), 2),
			 RFS_ERR_INVALID);
	assert_int_equal(check_table(RANGES(0, 0, 1, 2), 0), RFS_ERR_INVALID);
	assert_int_equal(check_table(RANGES(0, 2, 4, 2), 3), RFS_ERR_INVALID);
	assert_int_equal(check_table(RANGES(0, 2, 4, 2), 5), RFS_ERR_INVALID);
	assert_int_equal(check_table(RANGES(INODE_SIZE_MAX - 1, 2, 0, 1), 2),
			 RFS_ERR_FBIG);
	assert_int_equal(check_table(RANGES(UINT64_MAX, 2, 0, 1), 2),
			 RFS_ERR_FBIG);
	command = command_of(RANGES(0, 2, 4, 2), zeros, 4);
	command.ranges.bytes--;
	assert_int_equal(check(command), RFS_ERR_INVALID);
	command.ranges.bytes++;
	command.offset = 1;
	assert_int_equal(check(command), RFS_ERR_INVALID);
	command.offset = 0;
	command.flags = COMMAND_APPEND;
	assert_int_equal(check(command), RFS_ERR_INVALID);
	command.flags = 0;
	command.data = (struct bytes){0};
	testfs_pieces(fs, &command, "abcd", 4, 2);
	assert_int_equal(check(command), RFS_ERR_INVALID);
	assert_int_equal(TRY(.op = COMMAND_WRITE_RANGES, .ino = file,
			     .ranges = RANGES(0, 2, 4, 2)),
			 RFS_ERR_INVALID);
	assert_int_equal(stat_file().size_bytes, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(content_and_blocks_agree_with_a_flat_array),
		TEST(a_stored_chunk_stays_until_its_last_range_goes),
		TEST(without_a_table_it_is_a_write_or_an_append),
		TEST(a_quota_counts_only_new_bytes),
		TEST(too_many_extents_change_nothing),
		TEST(ranges_wait_for_a_remap),
		TEST(a_snapshot_keeps_what_ranges_replace),
		TEST(malformed_tables_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
