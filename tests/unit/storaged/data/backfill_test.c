/* A node looks only at what it has missed, and is whole only with evidence. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "storaged/copies/chunk_scrub.h"
#include "storaged/core/record/keys.h"
#include "storaged/data/backfill.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/data/readchunk.h"
#include "storaged/log/applier.h"
#include "storaged/log/checkpoint.h"
#include "storaged/peer/cluster.h"
#include "storaged/disk/chunk_diff.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/state.h"
#include "tests/unit/storaged/trio.h"

#define OLD_FILES 40u

static const uint8_t large[300000];

static struct storaged *third(struct trio *trio)
{
	return &trio->nodes[2].s;
}

static bool is_complete(struct trio *trio)
{
	return chunk_scrub_is_complete(third(trio)->scrub) &&
	       bad_chunks_count(&third(trio)->bad_chunks) == 0;
}

static bool count_file(void *ctx, uint64_t id, uint64_t file_bytes)
{
	(void)id;
	(void)file_bytes;
	++*(uint32_t *)ctx;
	return true;
}

static bool has_one_file(struct trio *trio)
{
	uint32_t count = 0;

	chunks_each(third(trio)->chunks, count_file, &count);
	return count == 1;
}

static bool delete_file(void *ctx, uint64_t id, uint64_t file_bytes)
{
	(void)file_bytes;
	chunks_delete(ctx, id);
	return true;
}

static int begin(void **state)
{
	struct trio *trio = trio_new(3);
	char name[16];

	trio_until(trio, is_complete);
	for (uint32_t i = 0; i < OLD_FILES; i++) {
		snprintf(name, sizeof(name), "%u", i);
		assert_int_equal(trio_put(trio, 1, name, large, 100),
				 RFS_ERR_OK);
	}
	trio_until(trio, trio_all_applied);
	*state = trio;
	return 0;
}

static int end(void **state)
{
	trio_free(*state);
	return 0;
}

static void put_large(struct trio *trio)
{
	assert_int_equal(trio_put(trio, 1, "large", large, sizeof(large)),
			 RFS_ERR_OK);
}

static void a_start_looks_only_at_what_was_missed(void **state)
{
	struct trio *trio = *state;

	trio_stop(trio, 3);
	put_large(trio);
	trio_start(trio, 3);
	trio_until(trio, is_complete);
	assert_true(has_one_file(trio));
	assert_int_equal(backfill_walked_count(third(trio)->backfill), 1);
}

static void a_stop_keeps_what_was_not_proven(void **state)
{
	struct trio *trio = *state;

	trio_stop(trio, 3);
	put_large(trio);
	trio_start(trio, 3);
	backfill_doubt_all(third(trio)->backfill);
	trio_stop(trio, 3);
	trio_start(trio, 3);
	trio_until(trio, is_complete);
	assert_int_equal(backfill_walked_count(third(trio)->backfill),
			 OLD_FILES + 1);
}

/* A base names chunks without any event. The deleted file stands for one of
 * them. */
static void a_restored_base_leaves_its_new_chunks_unproven(void **state)
{
	struct trio *trio = *state;

	put_large(trio);
	trio_until(trio, has_one_file);
	trio_until(trio, trio_all_applied);
	trio_stop(trio, 3);
	trio_start(trio, 3);
	trio_until(trio, is_complete);
	struct storaged *s = third(trio);

	chunks_each(s->chunks, delete_file, s->chunks);
	backfill_restart(s->backfill,
			 &(struct id_spans){1, {{0, MACHINE_CHUNK_INLINE}}});
	assert_false(is_complete(trio));
	backfill_walk(s->backfill);
	trio_until(trio, is_complete);
	assert_true(has_one_file(trio));
}

static void a_full_disk_with_all_data_frees_only_by_checkpoints(void **state)
{
	struct trio *trio = *state;
	struct storaged *s = third(trio);

	checkpoint_stop(s->checkpoint);
	assert_int_equal(trio_put(trio, 1, "0", large, 50), RFS_ERR_OK);
	trio_until(trio, trio_all_applied);
	chunk_gc_agreed(s->chunk_gc, UINT64_MAX);
	checkpoint_tick(s->checkpoint, true);
	assert_true(chunk_gc_waiting(s->chunk_gc) > 0);
}

static void an_overflow_of_the_list_needs_no_pass(void **state)
{
	struct trio *trio = *state;
	struct storaged *s = third(trio);
	const uint64_t last = MACHINE_CHUNK_INLINE | trio->last_index << 8;

	s->config.storage.scrub_interval_ns = 0;
	assert_true(packs_has(s->packs, last));
	packs_delete(s->packs, last);
	for (uint64_t id = 1; id <= BAD_CHUNKS_MAX; id++)
		bad_chunks_note(&s->bad_chunks, id);
	bad_chunks_note(&s->bad_chunks, last);
	assert_false(chunk_scrub_is_complete(s->scrub));
	trio_until(trio, is_complete);
	assert_true(packs_has(s->packs, last));
}

static void chunk_files_that_vanish_during_a_stop_come_back(void **state)
{
	struct trio *trio = *state;
	struct packs *packs;
	char path[CONFIG_PATH_MAX + 32];

	put_large(trio);
	trio_until(trio, has_one_file);
	trio_until(trio, trio_all_applied);
	chunks_each(third(trio)->chunks, delete_file, third(trio)->chunks);
	snprintf(path, sizeof(path), "%s/storaged/packs",
		 third(trio)->config.data_dir);
	trio_stop(trio, 3);
	/* As if the range of that chunk's id had ended long ago. */
	assert_int_equal(packs_open(path, PACKS_FULL_BYTES, &packs),
			 RFS_ERR_OK);
	id_spans_drop_below(&packs_note(packs)->unproven, MACHINE_CHUNK_INLINE);
	packs_finish(packs);
	packs_close(packs);
	trio_start(trio, 3);
	trio_until(trio, is_complete);
	assert_true(has_one_file(trio));
}

/* --- copies of another history --- */

static const uint8_t foreign[100] = "of a lost history";

static uint64_t last_record(const struct trio *trio)
{
	return MACHINE_CHUNK_INLINE | trio->last_index << 8;
}

static uint64_t plant_record(struct trio *trio)
{
	assert_int_equal(packs_put(third(trio)->packs, last_record(trio),
				   foreign, sizeof(foreign)),
			 RFS_ERR_OK);
	return last_record(trio);
}

static void plant_file(struct storaged *s, uint64_t id)
{
	struct chunk_put put = {.id = id,
				.data = foreign,
				.bytes = sizeof(foreign),
				.replaces = true};
	struct chunk_put *const puts[] = {&put};

	chunks_put(s->chunks, puts, 1);
	assert_int_equal(put.err, RFS_ERR_OK);
}

static bool take_id(void *ctx, uint64_t id, uint64_t file_bytes)
{
	(void)file_bytes;
	*(uint64_t *)ctx = id;
	return false;
}

/* The file has its name before the thread that stores it is done. */
static bool has_stored_first_file(struct trio *trio)
{
	uint8_t sha256[HASH_BYTES];
	uint64_t id = 0;

	hash_bytes(large, sizeof(large), sha256);
	chunks_each(third(trio)->chunks, take_id, &id);
	return chunks_was_put(third(trio)->chunks, id, sha256);
}

static uint64_t put_first_file(struct trio *trio)
{
	uint64_t id = 0;

	put_large(trio);
	trio_until(trio, has_stored_first_file);
	trio_until(trio, trio_all_applied);
	chunks_each(third(trio)->chunks, take_id, &id);
	return id;
}

static void a_foreign_record_is_not_served(void **state)
{
	struct trio *trio = *state;

	plant_record(trio);
	assert_int_equal(trio_read(trio, 3, trio_find(trio, 3, "39"), 0, 100),
			 RFS_ERR_OK);
	assert_memory_equal(trio->reply->data.data, large, 100);
}

static void expect_corrupt(void *ctx, enum rfs_err err, const uint8_t *data,
			   uint32_t bytes)
{
	(void)ctx, (void)data, (void)bytes;
	assert_int_equal(err, RFS_ERR_CORRUPT);
}

static bool has_fetched(struct trio *trio)
{
	return third(trio)->counters.chunks_fetched > 0;
}

static void a_foreign_record_is_not_archived(void **state)
{
	struct trio *trio = *state;
	uint8_t sha256[HASH_BYTES];

	hash_bytes(large, 100, sha256);
	readchunk_start(&third(trio)->readchunk, plant_record(trio), sha256,
			expect_corrupt, NULL);
	trio_until(trio, has_fetched);
}

static void a_node_is_whole_only_without_foreign_copies(void **state)
{
	struct trio *trio = *state;
	struct storaged *s = third(trio);

	s->config.storage.scrub_interval_ns = 0;
	plant_record(trio);
	plant_file(s, put_first_file(trio));
	backfill_doubt_all(s->backfill);
	trio_until(trio, is_complete);
	assert_int_equal(s->counters.chunks_fetched, 2);
	/* The file has a sound head, so only the record counts as damage. */
	assert_int_equal(s->counters.chunks_bad, 1);
}

static void foreign_files_fail_no_write(void **state)
{
	struct trio *trio = *state;
	const uint64_t next = put_first_file(trio) + 1;

	trio_stop(trio, 2);
	plant_file(&trio->nodes[0].s, next);
	plant_file(third(trio), next);
	put_large(trio);
	assert_true(chunks_file_bytes(third(trio)->chunks, next) >
		    sizeof(large));
}

static void granted_ids_stay_unproven(void **state)
{
	struct trio *trio = *state;
	const uint64_t next = put_first_file(trio) + 1;

	trio_stop(trio, 3);
	trio_start(trio, 3);
	trio_until(trio, is_complete);
	assert_true(
		id_spans_has(&packs_note(third(trio)->packs)->unproven, next));
}

static void change_hash(const char *path, uint64_t chunk)
{
	uint8_t record[8 + HASH_BYTES];
	struct lmdbkv *env;
	struct bytes value;
	struct key key;
	struct kv kv;

	assert_int_equal(lmdbkv_open(path, 1u << 24, &env), RFS_ERR_OK);
	assert_int_equal(lmdbkv_begin_write(env, &kv), RFS_ERR_OK);
	assert_int_equal(
		kv_get(&kv, key_number(&key, KEY_CHUNK, chunk), &value),
		RFS_ERR_OK);
	memcpy(record, value.data, sizeof(record));
	record[8] ^= 1;
	kv_put(&kv, key_number(&key, KEY_CHUNK, chunk),
	       (struct bytes){record, sizeof(record)});
	assert_int_equal(lmdbkv_commit(env, &kv), RFS_ERR_OK);
	lmdbkv_close(env);
}

static void a_base_changes_new_chunks_and_those_with_another_hash(void **state)
{
	struct trio *trio = *state;
	const uint64_t reused = last_record(trio);
	char paths[2][CONFIG_PATH_MAX + 32];
	struct id_spans ids = {0};

	for (uint32_t i = 0; i < 2; i++)
		snprintf(paths[i], sizeof(paths[i]), "%s/storaged/state.mdb",
			 trio->nodes[i + 1].s.config.data_dir);
	trio_stop(trio, 2);
	const uint64_t added = put_first_file(trio);

	trio_stop(trio, 3);
	change_hash(paths[0], reused);
	chunk_diff_find(paths[0], paths[1], &ids);
	assert_int_equal(ids.count, 2);
	assert_true(ids.list[0].first == added && ids.list[0].last == added);
	assert_true(ids.list[1].first == reused && ids.list[1].last == reused);
}

static uint64_t reported_index;

static void on_report(void *ctx, const DistributedFs__StorageStatus *status)
{
	(void)ctx;
	assert_non_null(status);
	reported_index = status->applied_index;
}

static bool has_reported(struct trio *trio)
{
	(void)trio;
	return reported_index != 0;
}

/* The chunks of an open batch are not awaited yet. */
static void a_report_of_copies_leaves_an_open_batch_out(void **state)
{
	struct trio *trio = trio_new(3);
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__CopiesRequest copies =
		DISTRIBUTED_FS__COPIES_REQUEST__INIT;
	struct machine_entry entry = {.term = 1, .epoch = 1};

	(void)state;
	trio_until(trio, trio_all_applied);
	applier_commit(third(trio)->applier);
	entry.index = state_applied(third(trio)->state) + 1;
	entry.ts_ns = (int64_t)entry.index * NS_PER_MS;
	assert_int_equal(state_apply(third(trio)->state, &entry), RFS_ERR_OK);
	request.copies = &copies;
	assert_int_equal(cluster_ask_report(trio->nodes[0].s.cluster, 3,
					    &request, on_report, NULL),
			 RFS_ERR_OK);
	trio_until(trio, has_reported);
	assert_true(reported_index <= state_applied(third(trio)->state));
	state_abort(third(trio)->state);
	trio_free(trio);
}

int main(void)
{
#define TRIO_TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
	const struct CMUnitTest tests[] = {
		TRIO_TEST(a_start_looks_only_at_what_was_missed),
		TRIO_TEST(a_stop_keeps_what_was_not_proven),
		TRIO_TEST(a_restored_base_leaves_its_new_chunks_unproven),
		TRIO_TEST(a_full_disk_with_all_data_frees_only_by_checkpoints),
		TRIO_TEST(an_overflow_of_the_list_needs_no_pass),
		TRIO_TEST(chunk_files_that_vanish_during_a_stop_come_back),
		TRIO_TEST(a_foreign_record_is_not_served),
		TRIO_TEST(a_foreign_record_is_not_archived),
		TRIO_TEST(a_node_is_whole_only_without_foreign_copies),
		TRIO_TEST(foreign_files_fail_no_write),
		TRIO_TEST(granted_ids_stay_unproven),
		cmocka_unit_test(a_report_of_copies_leaves_an_open_batch_out),
		TRIO_TEST(
			a_base_changes_new_chunks_and_those_with_another_hash),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
