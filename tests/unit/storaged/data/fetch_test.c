/* A node that lacks data and whose storage port is blocked, both ways. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "storaged/peer/cluster.h"
#include "storaged/core/machine.h"
#include "storaged/data/fetch.h"
#include "tests/unit/storaged/trio.h"

#define BYTES  700000
#define CHUNKS 10000u

struct fixture {
	struct trio *trio;
	uint8_t *data;
	uint64_t ino;
};

static bool is_cut_off(struct trio *trio)
{
	return trio->nodes[2].attached && trio_all_applied(trio) &&
	       !cluster_is_connected(trio->nodes[2].s.cluster, 1) &&
	       !cluster_is_connected(trio->nodes[2].s.cluster, 2);
}

/* Nodes 1 and 2 have the file's data; node 3 knows its name alone. */
static int begin(void **state)
{
	static struct fixture f;

	f.trio = trio_new(3);
	f.data = malloc(BYTES);
	for (size_t i = 0; i < BYTES; i++)
		f.data[i] = (uint8_t)(i * 31 >> 3);
	trio_stop(f.trio, 3);
	assert_int_equal(trio_put(f.trio, 1, "f", f.data, BYTES), RFS_ERR_OK);
	f.trio->ports_blocked = true;
	trio_set_members(f.trio, "vvv");
	trio_start(f.trio, 3);
	trio_until(f.trio, is_cut_off);
	f.ino = trio_find(f.trio, 3, "f");
	*state = &f;
	return 0;
}

static int end(void **state)
{
	struct fixture *f = *state;

	trio_free(f->trio);
	free(f->data);
	return 0;
}

static void data_comes_by_way_of_the_raftds(void **state)
{
	struct fixture *f = *state;
	struct trio *trio = f->trio;

	assert_int_equal(trio_read(trio, 3, f->ino, 0, BYTES), RFS_ERR_OK);
	assert_int_equal(trio->reply->data.len, BYTES);
	assert_memory_equal(trio->reply->data.data, f->data, BYTES);
	assert_true(trio->relays >= 2);

	/* It is kept: the next read needs nobody. */
	trio->relays_lost = true;
	assert_int_equal(trio_read(trio, 3, f->ino, 0, BYTES), RFS_ERR_OK);
}

static void who_does_not_answer_is_named_and_no_damage_is_reported(void **state)
{
	struct fixture *f = *state;
	struct trio *trio = f->trio;

	trio->relays_lost = true;
	assert_int_equal(trio_read(trio, 3, f->ino, 0, BYTES),
			 RFS_ERR_NO_QUORUM);
	for (int i = 0; i < 2; i++)
		assert_non_null(strstr(trio->reply->reason,
				       trio->nodes[0].s.config.nodes[i].name));
	assert_non_null(strstr(trio->reply->reason, "port 1)"));
	trio->relays_lost = false;
	assert_int_equal(trio_read(trio, 3, f->ino, 0, BYTES), RFS_ERR_OK);
}

static void a_small_write_goes_by_way_of_the_raftds(void **state)
{
	struct fixture *f = *state;
	struct trio *trio = f->trio;

	assert_int_equal(trio_put(trio, 3, "g", "hello", 5), RFS_ERR_OK);
	assert_int_not_equal(trio_find(trio, 1, "g"), 0);
}

/* As during a stop, the write ends inside the call that begins it. */
static void a_chunk_is_kept_after_the_workers_have_ended(void **state)
{
	struct fixture *f = *state;
	struct storaged *s = &f->trio->nodes[2].s;

	strcpy(s->config.chunk_dir, "/bulk");
	work_pool_drain(s->pool);
	data_comes_by_way_of_the_raftds(state);
}

static bool distrust(void *bad_chunks, uint64_t id, uint64_t file_bytes)
{
	(void)file_bytes;
	bad_chunks_note(bad_chunks, id);
	return true;
}

static bool trusts_all(struct trio *trio)
{
	return bad_chunks_count(&trio->nodes[2].s.bad_chunks) == 0;
}

/* The list outlives a disk's errors, and a repair just before a crash. */
static void a_sound_copy_leaves_the_list_while_the_peers_are_away(void **state)
{
	struct fixture *f = *state;
	struct storaged *s = &f->trio->nodes[2].s;

	data_comes_by_way_of_the_raftds(state);
	chunks_each(s->chunks, distrust, &s->bad_chunks);
	assert_false(trusts_all(f->trio));
	trio_until(f->trio, trusts_all);
	assert_int_equal(trio_read(f->trio, 3, f->ino, 0, BYTES), RFS_ERR_OK);
}

static struct {
	uint32_t count;
	uint32_t missing;
	uint32_t awaited;
} ended;

static void on_ended(void *ctx, enum rfs_err err, const uint8_t *data,
		     uint32_t bytes)
{
	(void)ctx;
	(void)data;
	(void)bytes;
	ended.count++;
	ended.missing += err == RFS_ERR_NOENT;
}

static bool are_ended(struct trio *trio)
{
	(void)trio;
	return ended.count >= ended.awaited;
}

/* As a read of a file that was made by many small appends. */
static void few_of_many_chunks_are_asked_for_at_a_time(void **state)
{
	struct trio *trio = trio_new(3);
	struct fetch *fetch = trio->nodes[2].s.fetch;
	const uint8_t sha256[HASH_BYTES] = {0};

	(void)state;
	for (uint64_t i = 0; i < CHUNKS; i++)
		fetch_for_reader(fetch, MACHINE_CHUNK_INLINE | (i + 1) << 8,
				 sha256, 10, on_ended, NULL);
	assert_int_equal(fetch_active(fetch), FETCH_ACTIVE_MAX);
	/* Under ThreadSanitizer, all of them take longer than one wait. */
	for (ended.awaited = 0; ended.awaited <= CHUNKS; ended.awaited += 1000)
		trio_until(trio, are_ended);
	assert_int_equal(ended.count, CHUNKS);
	assert_int_equal(ended.missing, CHUNKS);
	assert_int_equal(fetch_active(fetch), 0);
	trio_free(trio);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(data_comes_by_way_of_the_raftds,
						begin, end),
		cmocka_unit_test_setup_teardown(
			a_small_write_goes_by_way_of_the_raftds, begin, end),
		cmocka_unit_test_setup_teardown(
			who_does_not_answer_is_named_and_no_damage_is_reported,
			begin, end),
		cmocka_unit_test_setup_teardown(
			a_chunk_is_kept_after_the_workers_have_ended, begin,
			end),
		cmocka_unit_test_setup_teardown(
			a_sound_copy_leaves_the_list_while_the_peers_are_away,
			begin, end),
		cmocka_unit_test(few_of_many_chunks_are_asked_for_at_a_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
