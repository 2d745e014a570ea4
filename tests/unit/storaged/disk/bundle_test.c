/* Chunks that share a file: their syncs, power cuts, and deletion (D19, D20).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "storaged/disk/chunk_names.h"
#include "storaged/disk/rawcopy.h"
#include "tests/unit/storaged/scratch.h"
#include "tests/unit/storaged/shadowcalls.h"

#define FIRST 64u
#define BYTES 9001u
#define FULL  BUNDLE_CHUNK_MAX_BYTES

static char dir[64], after_cut[64];
static struct chunks *chunks;
static uint8_t data[BUNDLE_NARROW_SLOTS][BYTES], got[BYTES];
static struct chunk_put staged[BUNDLE_NARROW_SLOTS];

static void open_chunks(uint64_t seed)
{
	scratch_make(dir);
	assert_int_equal(chunks_open(dir, &chunks), RFS_ERR_OK);
	shadowdisk_begin(dir, seed);
}

static void close_chunks(void)
{
	chunks_close(chunks);
	shadowdisk_end();
	scratch_remove(dir);
}

static struct chunk_bundle *stage(uint64_t first, uint32_t count)
{
	struct chunk_bundle *bundle = NULL;

	for (uint32_t i = 0; i < count; i++) {
		memset(data[i], (int)i + 1, BYTES);
		staged[i] = (struct chunk_put){
			.id = first + i, .data = data[i], .bytes = BYTES};
		chunks_stage(chunks, &bundle, &staged[i]);
		assert_int_equal(staged[i].err, RFS_ERR_OK);
	}
	return bundle;
}

static bool counts(uint32_t i)
{
	return chunks_was_put(chunks, staged[i].id, staged[i].sha256);
}

static enum rfs_err read_from(struct chunks *opened, uint32_t i)
{
	const enum rfs_err err = chunks_read(opened, staged[i].id,
					     staged[i].sha256, 0, BYTES, got);

	if (err == RFS_ERR_OK)
		assert_memory_equal(got, data[i], BYTES);
	return err;
}

static void a_full_bundle_needs_two_syncs(void **state)
{
	(void)state;
	open_chunks(0);
	chunks_seal(chunks,
		    stage(BUNDLE_WIDE_SLOTS, 1)); /* makes the directories */
	shadowdisk_fail_sync(2, EIO);
	struct chunk_bundle *bundle = stage(FIRST, BUNDLE_NARROW_SLOTS);

	assert_false(counts(0) || chunks_has(chunks, FIRST));
	chunks_seal(chunks, bundle);
	assert_false(shadowdisk_has_failed());
	for (uint32_t i = 0; i < BUNDLE_NARROW_SLOTS; i++)
		assert_true(counts(i) && read_from(chunks, i) == RFS_ERR_OK);
	close_chunks();
}

/* A chunk that counts survives, and any other is whole or absent. */
static void check_power_cut(void)
{
	struct chunks *opened;

	scratch_make(after_cut);
	shadowdisk_cut(after_cut);
	assert_int_equal(chunks_open(after_cut, &opened), RFS_ERR_OK);
	for (uint32_t i = 0; i < 2; i++)
		if (counts(i) || chunks_has(opened, staged[i].id))
			assert_int_equal(read_from(opened, i), RFS_ERR_OK);
	chunks_close(opened);
	scratch_remove(after_cut);
}

static void any_sync_may_fail_or_lose_its_power(void **state)
{
	const unsigned int syncs = 4; /* the file and three directories */

	(void)state;
	for (unsigned int seed = 0; seed < 15; seed++) {
		const unsigned int sound = seed % (syncs + 1);

		open_chunks(seed);
		shadowdisk_at_sync(sound, check_power_cut);
		shadowdisk_fail_sync(sound, EIO);
		chunks_seal(chunks, stage(FIRST, 2));
		assert_int_equal(counts(1), sound == syncs);
		assert_int_equal(chunks_has(chunks, FIRST), sound == syncs);
		check_power_cut();
		close_chunks();
	}
}

static void a_bundle_in_a_blank_needs_one_sync(void **state)
{
	(void)state;
	for (unsigned int seed = 0; seed < 12; seed++) {
		open_chunks(seed);
		chunks_renew_blanks(chunks);
		shadowdisk_at_sync(0, check_power_cut);
		shadowdisk_fail_sync(1 + seed % 4, EIO);
		chunks_seal(chunks, stage(FIRST, 2));
		assert_true(counts(0) && counts(1) && !shadowdisk_has_failed());
		check_power_cut();
		chunks_renew_blanks(chunks); /* syncs three directories */
		check_power_cut();
		close_chunks();
	}
}

static void a_start_names_no_deleted_chunk_of_a_blank(void **state)
{
	struct chunks *next;

	(void)state;
	open_chunks(0);
	chunks_renew_blanks(chunks);
	chunks_seal(chunks, stage(FIRST, 2));
	chunks_delete(chunks, FIRST);
	assert_int_equal(chunks_open(dir, &next), RFS_ERR_OK);
	assert_int_equal(read_from(next, 0), RFS_ERR_NOENT);
	assert_int_equal(read_from(next, 1), RFS_ERR_OK);
	chunks_close(next);
	close_chunks();
}

static void a_chunk_leaves_its_bundle_alone(void **state)
{
	struct chunk_put *const repair = &staged[3];
	struct chunkfile file;
	struct stat before, after;
	int fd;

	(void)state;
	open_chunks(0);
	chunks_seal(chunks, stage(FIRST, 5));
	assert_int_equal(
		chunks_lend(chunks, FIRST + 1, staged[1].sha256, &file, &fd),
		RFS_ERR_OK);
	assert_int_equal(fstat(fd, &before), 0);
	chunks_delete(chunks, FIRST + 1);
	repair->replaces = true;
	chunks_put(chunks, &repair, 1);
	assert_int_equal(fstat(fd, &after), 0);
	assert_true((before.st_blocks - after.st_blocks) * S_BLKSIZE >=
		    2 * (blkcnt_t)BYTES);
	assert_int_equal(chunks_read_lent(chunks, fd, &file, 0, BYTES, got),
			 RFS_ERR_NOENT);
	for (uint32_t i = 0; i < 5; i++)
		assert_int_equal(read_from(chunks, i),
				 i == 1 ? RFS_ERR_NOENT : RFS_ERR_OK);
	assert_int_equal(chunks_bytes(chunks),
			 4 * (CHUNKFILE_HEAD_BYTES + BYTES));
	close(fd);
	close_chunks();
}

static void the_scrub_gets_the_image_of_one_slot(void **state)
{
	struct bytes image;

	(void)state;
	open_chunks(0);
	struct rawcopy_reader reader = {.chunks = chunks};

	chunks_seal(chunks, stage(FIRST, 3));
	assert_int_equal(rawcopy_read(&reader, FIRST + 1, NULL, &image),
			 RFS_ERR_OK);
	assert_int_equal(image.bytes, CHUNKFILE_HEAD_BYTES + BYTES);
	assert_true(
		rawcopy_is_intact(FIRST + 1, BYTES, staged[1].sha256, image));
	rawcopy_reader_fini(&reader);
	close_chunks();
}

static void only_the_last_chunk_of_a_wide_bundle_is_short(void **state)
{
	struct bundle_plan plan = bundle_plan_for(10, FULL, false);

	(void)state;
	assert_false(bundle_plan_add(&plan, 11, BYTES));
	assert_false(bundle_plan_add(&plan, BUNDLE_NARROW_SLOTS, FULL));
	plan = bundle_plan_for(10, FULL, true);
	assert_false(bundle_plan_add(&plan, 11, FULL + 1));
	assert_false(bundle_plan_add(&plan, BUNDLE_WIDE_SLOTS, FULL));
	assert_true(bundle_plan_add(&plan, 200, BYTES));
	assert_true(bundle_plan_add(&plan, 199, FULL));
	assert_int_equal(bundle_slot_of(200, bundle_file_bytes(&plan)).bytes,
			 CHUNKFILE_HEAD_BYTES + BYTES);
	assert_true(bundle_plan_add(&plan, 201, FULL));
	assert_true(bundle_is_mixed(bundle_file_bytes(&plan)));
}

static void assert_intact(struct chunks *opened, const struct chunk_put *put)
{
	struct rawcopy_reader reader = {.chunks = opened};
	struct bytes image;

	assert_int_equal(rawcopy_read(&reader, put->id, NULL, &image),
			 RFS_ERR_OK);
	assert_int_equal(image.bytes, CHUNKFILE_HEAD_BYTES + put->bytes);
	assert_true(rawcopy_is_intact(put->id, put->bytes, put->sha256, image));
	rawcopy_reader_fini(&reader);
}

static bool is_in_mixed_bundle(const struct chunk_put *put)
{
	struct chunkfile file;
	struct stat st;
	int fd;

	assert_false(chunks_lend(chunks, put->id, put->sha256, &file, &fd));
	assert_int_equal(fstat(fd, &st), 0);
	close(fd);
	return bundle_is_mixed((uint64_t)st.st_size);
}

static void a_stream_and_its_end_are_durable_after_two_syncs(void **state)
{
	static uint8_t full[FULL];
	struct chunk_put puts[] = {
		{.id = 1, .data = full, .bytes = FULL, .may_be_wide = true},
		{.id = 2, .data = full, .bytes = BYTES},
	};
	struct chunk_bundle *bundle = NULL;
	struct chunks *opened;

	(void)state;
	memset(full, 7, FULL);
	open_chunks(0);
	chunks_seal(chunks, stage(FIRST, 1)); /* makes the directories */
	shadowdisk_fail_sync(2, EIO);
	chunks_stage(chunks, &bundle, &puts[0]);
	chunks_stage(chunks, &bundle, &puts[1]);
	chunks_seal(chunks, bundle);
	assert_false(shadowdisk_has_failed());

	scratch_make(after_cut);
	shadowdisk_cut(after_cut);
	assert_int_equal(chunks_open(after_cut, &opened), RFS_ERR_OK);
	assert_intact(opened, &puts[0]);
	assert_intact(opened, &puts[1]);
	chunks_close(opened);
	scratch_remove(after_cut);

	/* The file's size then gives the lengths, without a read. */
	assert_false(is_in_mixed_bundle(&puts[1]));
	chunks_delete(chunks, puts[0].id);
	assert_intact(chunks, &puts[1]);
	assert_int_equal(chunks_bytes(chunks),
			 2 * (CHUNKFILE_HEAD_BYTES + BYTES));
	close_chunks();
}

static void chunks_of_any_lengths_share_one_sync(void **state)
{
	static uint8_t full[FULL] = {7};
	struct chunk_put puts[] = {
		{.id = 1, .data = full, .bytes = BYTES, .may_be_wide = true},
		{.id = 2, .data = full, .bytes = 2 * BYTES},
	};
	struct chunk_bundle *bundle = NULL;
	struct chunks *opened;

	(void)state;
	open_chunks(0);
	chunks_renew_blanks(chunks);
	shadowdisk_fail_sync(1, EIO);
	chunks_stage(chunks, &bundle, &puts[0]);
	chunks_stage(chunks, &bundle, &puts[1]);
	chunks_seal(chunks, bundle);
	assert_false(shadowdisk_has_failed());

	scratch_make(after_cut);
	shadowdisk_cut(after_cut);
	assert_int_equal(chunks_open(after_cut, &opened), RFS_ERR_OK);
	assert_intact(opened, &puts[0]);
	assert_intact(opened, &puts[1]);
	chunks_close(opened);
	scratch_remove(after_cut);

	chunks_delete(chunks, puts[1].id);
	assert_intact(chunks, &puts[0]);
	assert_int_equal(chunks_bytes(chunks), CHUNKFILE_HEAD_BYTES + BYTES);
	close_chunks();
}

static void no_chunk_counts_after_an_early_sync_has_failed(void **state)
{
	(void)state;
	open_chunks(0);
	shadowdisk_fail_sync(0, EIO);
	struct chunk_bundle *bundle = stage(FIRST, 2);

	for (uint32_t i = 0; i < CHUNKS_UNSYNCED_MAX; i++)
		chunks_stage(chunks, &bundle, &staged[1]);
	assert_true(shadowdisk_has_failed());
	chunks_seal(chunks, bundle);
	assert_false(counts(0) || chunks_has(chunks, FIRST));
	close_chunks();
}

static enum rfs_err put_alone(bool replaces)
{
	memset(data[0], 1, BYTES);
	staged[0] = (struct chunk_put){.id = FIRST,
				       .data = data[0],
				       .bytes = BYTES,
				       .replaces = replaces};
	chunks_put(chunks, &(struct chunk_put *){&staged[0]}, 1);
	return staged[0].err;
}

/* A put or a seal first syncs its file, and then its directory. */
static void fail_second_sync(void)
{
	shadowdisk_fail_sync(1, EIO);
}

static void damage_first_chunk(void)
{
	struct bundle_slot slot;
	char path[CHUNK_PATH_BYTES];

	close(chunks_open_raw(chunks, FIRST, &slot));
	chunk_file_path(FIRST, path);
	const int fd = openat(chunks_dir_fd(chunks), path, O_WRONLY);

	assert_int_equal(
		pwrite(fd, "x", 1, (off_t)slot.offset + CHUNKFILE_HEAD_BYTES),
		1);
	assert_int_equal(fsync(fd), 0);
	close(fd);
}

static ino_t inode_of_first_chunk(void)
{
	char path[CHUNK_PATH_BYTES];
	struct stat st;

	chunk_file_path(FIRST, path);
	assert_int_equal(fstatat(chunks_dir_fd(chunks), path, &st, 0), 0);
	return st.st_ino;
}

static void a_chunk_that_is_sent_again_outlasts_a_failed_sync(void **state)
{
	(void)state;
	for (unsigned int seed = 0; seed < 8; seed++) {
		open_chunks(seed);
		if (seed % 2)
			chunks_seal(chunks, stage(FIRST, 2));
		assert_int_equal(put_alone(false), RFS_ERR_OK);
		damage_first_chunk();
		fail_second_sync();
		assert_int_equal(put_alone(false), RFS_ERR_IO);
		assert_false(counts(0));
		assert_int_equal(read_from(chunks, 0), RFS_ERR_OK);

		/* The disk may still have the name of the damaged file. */
		const ino_t unsynced = inode_of_first_chunk();

		assert_int_equal(put_alone(false), RFS_ERR_OK);
		assert_int_not_equal(inode_of_first_chunk(), unsynced);
		staged[1] = staged[0];
		memcpy(data[1], data[0], BYTES);
		check_power_cut();
		close_chunks();
	}
}

static void a_new_name_is_taken_back_after_a_failed_sync(void **state)
{
	(void)state;
	for (int replaces = 0; replaces < 2; replaces++) {
		open_chunks(0);
		fail_second_sync();
		assert_int_equal(put_alone(replaces), RFS_ERR_IO);
		assert_false(chunks_has(chunks, FIRST));
		close_chunks();
	}
}

static void fetch_first_chunk(void)
{
	assert_int_equal(put_alone(true), RFS_ERR_OK);
}

static void a_failed_seal_leaves_a_fetched_chunk_alone(void **state)
{
	(void)state;
	open_chunks(0);
	fail_second_sync();
	shadowdisk_at_sync(1, fetch_first_chunk);
	chunks_seal(chunks, stage(FIRST, 2));
	assert_false(chunks_has(chunks, FIRST + 1));
	assert_int_equal(read_from(chunks, 0), RFS_ERR_OK);
	close_chunks();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_full_bundle_needs_two_syncs),
		cmocka_unit_test(any_sync_may_fail_or_lose_its_power),
		cmocka_unit_test(a_bundle_in_a_blank_needs_one_sync),
		cmocka_unit_test(a_start_names_no_deleted_chunk_of_a_blank),
		cmocka_unit_test(a_chunk_leaves_its_bundle_alone),
		cmocka_unit_test(chunks_of_any_lengths_share_one_sync),
		cmocka_unit_test(the_scrub_gets_the_image_of_one_slot),
		cmocka_unit_test(
			no_chunk_counts_after_an_early_sync_has_failed),
		cmocka_unit_test(
			a_chunk_that_is_sent_again_outlasts_a_failed_sync),
		cmocka_unit_test(a_new_name_is_taken_back_after_a_failed_sync),
		cmocka_unit_test(a_failed_seal_leaves_a_fetched_chunk_alone),
		cmocka_unit_test(only_the_last_chunk_of_a_wide_bundle_is_short),
		cmocka_unit_test(
			a_stream_and_its_end_are_durable_after_two_syncs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
