/* Packs: what was put comes back whole or not at all. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <signal.h>
#include <sys/resource.h>
#include <cmocka.h>

#include <string.h>
#include <sys/stat.h>

#include "common/units.h"
#include "storaged/disk/packs.h"
#include "tests/unit/storaged/packload.h"
#include "tests/unit/storaged/scratch.h"

struct fixture {
	char dir[64];
	struct packs *packs;
};

static void fill(uint8_t *data, size_t bytes, unsigned seed)
{
	for (size_t i = 0; i < bytes; i++)
		data[i] = (uint8_t)(seed * 131 + i * 7 + (i >> 8));
}

static int open_packs(void **state)
{
	struct fixture *f = calloc(1, sizeof(*f));

	scratch_make(f->dir);
	assert_int_equal(packs_open(f->dir, 64 * KIB, &f->packs), RFS_ERR_OK);
	*state = f;
	return 0;
}

static int close_packs(void **state)
{
	struct fixture *f = *state;

	packs_close(f->packs);
	scratch_remove(f->dir);
	free(f);
	return 0;
}

static void reopen(struct fixture *f)
{
	packs_close(f->packs);
	assert_int_equal(packs_open(f->dir, 64 * KIB, &f->packs), RFS_ERR_OK);
}

static void put(struct fixture *f, uint64_t id, uint32_t bytes)
{
	uint8_t data[8192];

	fill(data, bytes, (unsigned)id);
	assert_int_equal(packs_put(f->packs, id, data, bytes), RFS_ERR_OK);
}

static void assert_holds(struct fixture *f, uint64_t id, uint32_t bytes)
{
	uint8_t want[8192];
	uint8_t got[8192];
	uint32_t got_bytes = 0;

	fill(want, bytes, (unsigned)id);
	assert_int_equal(packs_load(f->packs, id, got, sizeof(got), &got_bytes),
			 RFS_ERR_OK);
	assert_int_equal(got_bytes, bytes);
	assert_memory_equal(got, want, bytes);
}

static enum rfs_err try_get(struct fixture *f, uint64_t id)
{
	uint8_t got[8192];
	uint32_t bytes;

	return packs_load(f->packs, id, got, sizeof(got), &bytes);
}

static void a_record_comes_back_after_reopening(void **state)
{
	struct fixture *f = *state;

	for (uint64_t id = 1; id <= 300; id++)
		put(f, id, (uint32_t)(id * 13 % 4096 + 1));
	reopen(f);
	for (uint64_t id = 1; id <= 300; id++)
		assert_holds(f, id, (uint32_t)(id * 13 % 4096 + 1));
	assert_int_equal(try_get(f, 301), RFS_ERR_NOENT);
}

static void records_that_are_written_later_are_read_at_once(void **state)
{
	struct fixture *f = *state;
	uint8_t data[1000];

	for (uint64_t id = 1; id <= 300; id++) {
		fill(data, sizeof(data), (unsigned)id);
		packs_put_later(f->packs, id, data, sizeof(data));
		if (id % 100 == 7)
			assert_holds(f, id, sizeof(data));
	}
	packs_flush(f->packs);
	reopen(f);
	for (uint64_t id = 1; id <= 300; id++)
		assert_holds(f, id, sizeof(data));
}

static void a_record_that_was_found_is_read_though_it_goes(void **state)
{
	struct fixture *f = *state;
	struct packs_record record;
	uint8_t want[1000];
	uint8_t got[1000];

	put(f, 7, 1000);
	assert_int_equal(packs_find(f->packs, 7, &record), RFS_ERR_OK);
	packs_delete(f->packs, 7);
	assert_int_equal(packs_find(f->packs, 7, &record), RFS_ERR_NOENT);
	fill(want, 1000, 7);
	assert_int_equal(record.bytes, 1000);
	assert_int_equal(packs_read(&record, got), RFS_ERR_OK);
	assert_memory_equal(got, want, 1000);
}

/* Whether the cache lets go of it is the kernel's to say. */
static void what_is_not_in_memory_is_said_to_be_busy_or_is_right(void **state)
{
	struct fixture *f = *state;
	struct packs_record record;
	uint8_t want[1000];
	uint8_t got[1000];
	uint32_t bytes = 0;

	put(f, 7, 1000);
	assert_int_equal(packs_find(f->packs, 7, &record), RFS_ERR_OK);
	fdatasync(record.fd);
	posix_fadvise(record.fd, 0, 0, POSIX_FADV_DONTNEED);
	enum rfs_err err = packs_get(f->packs, 7, got, sizeof(got), &bytes);
	if (err == RFS_ERR_BUSY)
		err = packs_read(&record, got);
	else
		close(record.fd);
	fill(want, 1000, 7);
	assert_int_equal(err, RFS_ERR_OK);
	assert_memory_equal(got, want, 1000);
}

static void a_flipped_byte_is_corrupt_and_a_new_put_heals_it(void **state)
{
	struct fixture *f = *state;
	char path[128];

	put(f, 7, 1000);
	snprintf(path, sizeof(path), "%s/00000001.pack", f->dir);
	scratch_flip(path, 24 + 500);
	assert_int_equal(try_get(f, 7), RFS_ERR_CORRUPT);
	put(f, 7, 1000);
	assert_holds(f, 7, 1000);
}

static void a_torn_tail_costs_only_the_torn_record(void **state)
{
	struct fixture *f = *state;
	char path[128];

	put(f, 1, 1000);
	put(f, 2, 1000);
	snprintf(path, sizeof(path), "%s/00000001.pack", f->dir);
	assert_int_equal(truncate(path, 1024 + 700), 0);
	reopen(f);
	assert_holds(f, 1, 1000);
	assert_int_equal(try_get(f, 2), RFS_ERR_NOENT);
	put(f, 2, 1000);
	assert_holds(f, 2, 1000);
}

static void a_damaged_head_hides_only_its_own_record(void **state)
{
	struct fixture *f = *state;
	char path[128];

	put(f, 1, 1000);
	put(f, 2, 1000);
	snprintf(path, sizeof(path), "%s/00000001.pack", f->dir);
	scratch_flip(path, 5);
	reopen(f);
	assert_int_equal(try_get(f, 1), RFS_ERR_NOENT);
	assert_holds(f, 2, 1000);
}

static void putting_the_same_again_writes_nothing(void **state)
{
	struct fixture *f = *state;
	struct packs_usage before;
	struct packs_usage after;

	put(f, 1, 4000);
	packs_usage(f->packs, &before);
	put(f, 1, 4000);
	packs_usage(f->packs, &after);
	assert_int_equal(before.file_bytes, after.file_bytes);
}

static void sync_now(struct fixture *f)
{
	struct packs_sync *sync = packs_sync_begin(f->packs);

	assert_non_null(sync);
	packs_sync_end(f->packs, sync, packs_sync_run(sync));
}

static void compaction_keeps_the_living_and_gives_space_back(void **state)
{
	struct fixture *f = *state;
	struct packs_usage before;
	struct packs_usage after;

	for (uint64_t id = 1; id <= 200; id++)
		put(f, id, 4000);
	packs_usage(f->packs, &before);
	for (uint64_t id = 1; id <= 200; id++)
		if (id % 4 != 0)
			packs_delete(f->packs, id);
	for (int i = 0; i < 1000 && packs_compact(f->packs, 16 * KIB); i++)
		;
	sync_now(f);
	packs_usage(f->packs, &after);
	assert_true(after.file_bytes * 2 < before.file_bytes);
	assert_int_equal(after.records, 50);
	reopen(f);
	for (uint64_t id = 4; id <= 200; id += 4)
		assert_holds(f, id, 4000);
}

static uint64_t file_bytes_after_compaction(struct fixture *f)
{
	struct packs_usage usage;

	for (int i = 0; i < 1000 && packs_compact(f->packs, 16 * KIB); i++)
		;
	assert_true(packs_want_sync(f->packs));
	for (int i = 0; i < 10 && packs_want_sync(f->packs); i++)
		sync_now(f);
	assert_false(packs_want_sync(f->packs));
	packs_usage(f->packs, &usage);
	return usage.file_bytes;
}

static void packs_that_are_a_third_dead_are_compacted(void **state)
{
	struct fixture *f = *state;

	for (uint64_t id = 1; id <= 300; id++)
		put(f, id, 4000);
	for (uint64_t id = 3; id <= 300; id += 3)
		packs_delete(f->packs, id);
	assert_true(file_bytes_after_compaction(f) < 200 * UINT64_C(5000));
}

static void the_pack_that_is_appended_to_is_compacted_too(void **state)
{
	struct fixture *f = *state;

	packs_close(f->packs);
	assert_int_equal(packs_open(f->dir, 64 * MIB, &f->packs), RFS_ERR_OK);
	for (uint64_t id = 1; id <= 100; id++)
		put(f, id, 4000);
	for (uint64_t id = 1; id <= 100; id++)
		packs_delete(f->packs, id);
	assert_int_equal(file_bytes_after_compaction(f), 0);
	for (uint64_t id = 101; id <= 200; id++)
		put(f, id, 4000);
	for (uint64_t id = 102; id <= 200; id++)
		packs_delete(f->packs, id);
	assert_true(file_bytes_after_compaction(f) < 5000);
	put(f, 201, 4000);
	reopen(f);
	assert_holds(f, 101, 4000);
	assert_holds(f, 201, 4000);
}

/* The copies are not durable before the sync that follows them. */
static void a_compacted_pack_stays_until_a_later_sync(void **state)
{
	struct fixture *f = *state;
	char path[128];

	for (uint64_t id = 1; id <= 40; id++)
		put(f, id, 4000);
	for (uint64_t id = 2; id <= 40; id++)
		packs_delete(f->packs, id);
	snprintf(path, sizeof(path), "%s/00000001.pack", f->dir);
	struct packs_sync *early = packs_sync_begin(f->packs);
	for (int i = 0; i < 1000 && packs_compact(f->packs, 16 * KIB); i++)
		;
	packs_sync_end(f->packs, early, packs_sync_run(early));
	assert_int_equal(access(path, F_OK), 0);
	sync_now(f);
	assert_int_equal(access(path, F_OK), -1);
	assert_holds(f, 1, 4000);
}

static void add_id(void *ctx, uint64_t id)
{
	uint64_t *sum = ctx;

	*sum += id;
}

static void a_walk_in_slices_meets_every_record_once(void **state)
{
	struct fixture *f = *state;
	uint64_t sum = 0;
	uint32_t slot = 0;

	for (uint64_t id = 1; id <= 3000; id++)
		put(f, id, 16);
	for (uint64_t id = 3; id <= 3000; id += 3)
		packs_delete(f->packs, id);
	do
		slot = packs_walk(f->packs, slot, add_id, &sum);
	while (slot != 0);
	assert_int_equal(sum, 3000 * 3001 / 2 - 3 * (1000 * 1001 / 2));
	for (uint64_t id = 1; id <= 3000; id++)
		assert_int_equal(packs_has(f->packs, id), id % 3 != 0);
}

/* Two packs. Of the first one, only the record `survivor` is live. */
static void replace_small_records(struct fixture *f, uint64_t survivor)
{
	for (uint64_t id = 1; id <= 400; id++)
		put(f, id, 256);
	for (uint64_t id = 1; id < 400; id++)
		if (id != survivor)
			packs_delete(f->packs, id);
}

static void a_dead_pack_goes_in_one_step(void **state)
{
	struct fixture *f = *state;

	replace_small_records(f, 0);
	assert_true(packs_compact(f->packs, 1));
	assert_false(packs_compact(f->packs, 1));
}

static void small_dead_records_are_passed_quickly(void **state)
{
	struct fixture *f = *state;

	replace_small_records(f, 200);
	assert_true(packs_compact(f->packs, 8 * KIB));
	assert_false(packs_compact(f->packs, 8 * KIB));
	sync_now(f);
	reopen(f);
	assert_holds(f, 200, 256);
}

static void a_record_is_moved_again_after_a_failed_write(void **state)
{
	struct fixture *f = *state;
	struct rlimit usual;

	replace_small_records(f, 200);
	signal(SIGXFSZ, SIG_IGN);
	getrlimit(RLIMIT_FSIZE, &usual);
	setrlimit(RLIMIT_FSIZE, &(struct rlimit){0, usual.rlim_max});
	const bool moved = packs_compact(f->packs, MIB);

	setrlimit(RLIMIT_FSIZE, &usual);
	assert_false(moved);
	assert_true(packs_compact(f->packs, MIB));
	sync_now(f);
	assert_false(packs_block_checkpoints(f->packs));
	assert_holds(f, 200, 256);
}

static struct packs_usage usage_of(const struct fixture *f)
{
	struct packs_usage usage;

	packs_usage(f->packs, &usage);
	return usage;
}

static const char *path_of(const struct fixture *f, const char *name)
{
	static char path[128];

	snprintf(path, sizeof(path), "%s/%s", f->dir, name);
	return path;
}

/* Two packs with indexes. Record 1 is deleted, and all ids are proven. */
static void fill_and_finish(struct fixture *f)
{
	for (uint64_t id = 1; id <= 20; id++)
		put(f, id, 4000);
	sync_now(f);
	packs_delete(f->packs, 1);
	packs_note(f->packs)->unproven.count = 0;
	packs_finish(f->packs);
}

static void assert_holds_the_rest(struct fixture *f)
{
	for (uint64_t id = 2; id <= 20; id++)
		assert_holds(f, id, 4000);
}

static void a_start_takes_records_and_deletions_from_the_indexes(void **state)
{
	struct fixture *f = *state;
	struct id_spans doubts = {0};

	fill_and_finish(f);
	reopen(f);
	assert_false(packs_has(f->packs, 1));
	assert_holds_the_rest(f);
	assert_int_equal(usage_of(f).records, 19);
	assert_int_equal(usage_of(f).records_in_memory, 0);
	assert_false(packs_take_doubts(f->packs, &doubts));
	assert_int_equal(packs_note(f->packs)->unproven.count, 0);
}

static void a_damaged_or_missing_index_loses_nothing(void **state)
{
	struct fixture *f = *state;

	fill_and_finish(f);
	for (int at = 0; at < 320; at += at < 76 ? 4 : 61) {
		scratch_flip(path_of(f, "00000001.index"), at);
		reopen(f);
		assert_holds_the_rest(f);
		sync_now(f);
		assert_int_equal(usage_of(f).records_in_memory, 0);
		packs_delete(f->packs, 1);
		packs_finish(f->packs);
	}
	assert_int_equal(unlink(path_of(f, "00000001.index")), 0);
	reopen(f);
	assert_int_equal(unlink(path_of(f, "00000002.index")), 0);
	assert_holds_the_rest(f);
	assert_int_equal(usage_of(f).bad_indexes, 1);
}

/* Such a release writes only the first line of the mark. */
static void no_index_outlives_the_run_of_an_earlier_release(void **state)
{
	struct fixture *f = *state;

	fill_and_finish(f);
	assert_int_equal(truncate(path_of(f, "synced"), 35), 0);
	reopen(f);
	assert_holds(f, 1, 4000);
	assert_holds_the_rest(f);
	assert_int_equal(usage_of(f).records_in_memory, 0);
	assert_true(id_spans_has(&packs_note(f->packs)->unproven, 2));
}

static void a_damaged_mark_costs_no_index(void **state)
{
	struct fixture *f = *state;

	fill_and_finish(f);
	scratch_flip(path_of(f, "synced"), 3);
	reopen(f);
	assert_int_equal(usage_of(f).records_in_memory, 0);
	assert_false(packs_has(f->packs, 1));
	assert_true(id_spans_has(&packs_note(f->packs)->unproven, 2));
}

static void a_damaged_record_stays_until_it_is_replaced(void **state)
{
	struct fixture *f = *state;
	struct id_spans doubts = {0};

	fill_and_finish(f);
	reopen(f);
	scratch_flip(path_of(f, "00000001.pack"), 5000);
	assert_int_equal(unlink(path_of(f, "00000001.index")), 0);
	for (uint64_t id = 4; id <= 14; id++)
		packs_delete(f->packs, id);
	for (int i = 0; i < 2; i++) {
		assert_false(packs_compact(f->packs, MIB));
		assert_int_equal(packs_tick(f->packs, 0, true), RFS_ERR_OK);
		sync_now(f);
	}
	assert_int_equal(try_get(f, 2), RFS_ERR_CORRUPT);
	assert_true(packs_take_doubts(f->packs, &doubts));
	assert_true(id_spans_has(&doubts, 2));
	put(f, 2, 4000);
	assert_true(packs_compact(f->packs, MIB));
	sync_now(f);
	assert_int_equal(access(path_of(f, "00000001.pack"), F_OK), -1);
	assert_holds(f, 2, 4000);
	assert_holds(f, 3, 4000);
}

static void a_pack_that_vanishes_puts_all_ids_in_doubt(void **state)
{
	struct fixture *f = *state;

	fill_and_finish(f);
	assert_int_equal(unlink(path_of(f, "00000001.pack")), 0);
	reopen(f);
	sync_now(f);
	reopen(f);
	assert_true(id_spans_has(&packs_note(f->packs)->unproven, 2));
}

static void a_torn_copy_in_a_later_pack_replaces_nothing(void **state)
{
	struct fixture *f = *state;

	put(f, 7, 1000);
	reopen(f);
	put(f, 7, 2000);
	sync_now(f);
	assert_int_equal(unlink(path_of(f, "00000001.index")), 0);
	scratch_flip(path_of(f, "00000002.pack"), 500);
	reopen(f);
	assert_holds(f, 7, 1000);
}

static void ids_in_any_order_are_found(void **state)
{
	struct fixture *f = *state;

	for (uint64_t i = 0; i < 6007; i++)
		put(f, (i * 1237 % 6007) << 16, 8);
	packs_finish(f->packs);
	assert_int_equal(usage_of(f).records_in_memory, 0);
	for (uint64_t i = 0; i < 6007; i++) {
		assert_holds(f, i << 16, 8);
		assert_false(packs_has(f->packs, (i << 16) + 1));
	}
}

int main(void)
{
#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, open_packs, close_packs)
	const struct CMUnitTest tests[] = {
		TEST(a_record_comes_back_after_reopening),
		TEST(records_that_are_written_later_are_read_at_once),
		TEST(a_record_that_was_found_is_read_though_it_goes),
		TEST(what_is_not_in_memory_is_said_to_be_busy_or_is_right),
		TEST(a_flipped_byte_is_corrupt_and_a_new_put_heals_it),
		TEST(a_torn_tail_costs_only_the_torn_record),
		TEST(a_damaged_head_hides_only_its_own_record),
		TEST(putting_the_same_again_writes_nothing),
		TEST(compaction_keeps_the_living_and_gives_space_back),
		TEST(packs_that_are_a_third_dead_are_compacted),
		TEST(the_pack_that_is_appended_to_is_compacted_too),
		TEST(a_compacted_pack_stays_until_a_later_sync),
		TEST(a_dead_pack_goes_in_one_step),
		TEST(small_dead_records_are_passed_quickly),
		TEST(a_record_is_moved_again_after_a_failed_write),
		TEST(a_walk_in_slices_meets_every_record_once),
		TEST(a_start_takes_records_and_deletions_from_the_indexes),
		TEST(a_damaged_or_missing_index_loses_nothing),
		TEST(no_index_outlives_the_run_of_an_earlier_release),
		TEST(a_damaged_mark_costs_no_index),
		TEST(a_damaged_record_stays_until_it_is_replaced),
		TEST(a_pack_that_vanishes_puts_all_ids_in_doubt),
		TEST(a_torn_copy_in_a_later_pack_replaces_nothing),
		TEST(ids_in_any_order_are_found),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
