/* When a node makes checkpoints and bases, and which chunks it releases. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "storaged/log/checkpoint.h"
#include "storaged/disk/deltas.h"
#include "storaged/disk/packs.h"
#include "storaged/disk/state.h"
#include "tests/unit/storaged/trio.h"

static struct {
	struct trio *trio;
	struct checkpoint *checkpoint;
	struct deltas *deltas;
	char obstacle[128]; /* in the place of the copy */
} f;

static void put(void)
{
	assert_int_equal(trio_put(f.trio, 1, "f", "data", 4), RFS_ERR_OK);
}

static bool is_checkpointed(struct trio *trio)
{
	checkpoint_want(f.checkpoint);
	return checkpoint_newest(f.checkpoint)->index == trio->last_index;
}

static bool is_based(struct trio *trio)
{
	return checkpoint_want_base(f.checkpoint, trio->last_index) != NULL;
}

static bool has_failed(struct trio *trio)
{
	return !is_based(trio) && checkpoint_fault(f.checkpoint) != RFS_ERR_OK;
}

static int begin(void **state)
{
	(void)state;
	f.trio = trio_new(1);
	f.checkpoint = f.trio->nodes[0].s.checkpoint;
	f.deltas = state_deltas(f.trio->nodes[0].s.state);
	snprintf(f.obstacle, sizeof(f.obstacle),
		 "%s/storaged/snapshots/copying.tmp", f.trio->nodes[0].dir);
	put();
	trio_until(f.trio, is_based);
	return 0;
}

static int end(void **state)
{
	(void)state;
	trio_free(f.trio);
	return 0;
}

static void a_checkpoint_copies_no_state(void **state)
{
	const uint64_t base_index = deltas_base(f.deltas)->index;

	(void)state;
	put();
	trio_until(f.trio, is_checkpointed);
	checkpoint_tick(f.checkpoint, false);
	assert_false(checkpoint_is_running(f.checkpoint));
	assert_int_equal(deltas_base(f.deltas)->index, base_index);
}

static void checkpoints_go_on_while_bases_fail(void **state)
{
	(void)state;
	assert_int_equal(mkdir(f.obstacle, 0700), 0);
	put();
	trio_until(f.trio, has_failed);
	put();
	trio_until(f.trio, is_checkpointed);
	assert_int_equal(rmdir(f.obstacle), 0);
	trio_until(f.trio, is_based);
	assert_int_equal(checkpoint_fault(f.checkpoint), RFS_ERR_OK);
}

static void a_reader_gets_no_base_whose_chunks_were_released(void **state)
{
	const uint64_t index = deltas_base(f.deltas)->index;
	struct snapshot_meta base;

	(void)state;
	assert_int_equal(
		checkpoint_base_with_chunks(f.checkpoint, index, &base),
		RFS_ERR_OK);
	put();
	trio_until(f.trio, is_checkpointed);
	assert_non_null(checkpoint_want_base(f.checkpoint, index));
	assert_int_equal(
		checkpoint_base_with_chunks(f.checkpoint, index, &base),
		RFS_ERR_BUSY);
}

static void count_call(void *calls)
{
	assert_false(checkpoint_is_running(f.checkpoint));
	++*(int *)calls;
	f.trio->nodes[0].s.restoring = false;
}

static bool has_called(struct trio *trio)
{
	return !trio->nodes[0].s.restoring;
}

static void a_restore_waits_for_the_checkpoint_and_ends_the_base(void **state)
{
	int calls = 0;

	(void)state;
	put();
	assert_false(is_based(f.trio));
	f.trio->nodes[0].s.restoring = true;
	checkpoint_when_idle(f.checkpoint, count_call, &calls);
	assert_int_equal(calls, 0);
	trio_until(f.trio, has_called);
	assert_int_equal(calls, 1);
	assert_true(deltas_base(f.deltas)->index <
		    checkpoint_newest(f.checkpoint)->index);
	assert_int_equal(checkpoint_fault(f.checkpoint), RFS_ERR_OK);
}

static atomic_bool delays_copy;

enum rfs_err __real_lmdbkv_copy(const struct lmdbkv_pin *pin, const char *path,
				const atomic_bool *stop);
enum rfs_err __wrap_lmdbkv_copy(const struct lmdbkv_pin *pin, const char *path,
				const atomic_bool *stop);

enum rfs_err __wrap_lmdbkv_copy(const struct lmdbkv_pin *pin, const char *path,
				const atomic_bool *stop)
{
	while (delays_copy && !*stop)
		usleep(1000);
	return __real_lmdbkv_copy(pin, path, stop);
}

static uint64_t copied_index;

static void on_copied(void *chunk, struct lmdbkv *env, uint64_t index)
{
	if (env && packs_has(f.trio->nodes[0].s.packs, *(uint64_t *)chunk))
		copied_index = index;
	else
		copied_index = UINT64_MAX;
	lmdbkv_close(env);
}

static bool is_copied(struct trio *trio)
{
	(void)trio;
	return copied_index != 0;
}

static void no_chunk_of_a_copy_in_memory_goes_meanwhile(void **state)
{
	static uint64_t chunk;

	(void)state;
	put();
	const uint64_t index = f.trio->reply->raft_index;

	chunk = MACHINE_CHUNK_INLINE | index << 8;
	assert_int_equal(checkpoint_copy_to_memory(f.checkpoint, index + 100,
						   on_copied, &chunk),
			 RFS_ERR_NOT_WHOLE);
	delays_copy = true;
	assert_int_equal(checkpoint_copy_to_memory(f.checkpoint, index,
						   on_copied, &chunk),
			 RFS_ERR_OK);
	put();
	trio_until(f.trio, is_checkpointed);
	delays_copy = false;
	trio_until(f.trio, is_copied);
	assert_int_equal(copied_index, index);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_checkpoint_copies_no_state),
		TEST(no_chunk_of_a_copy_in_memory_goes_meanwhile),
		TEST(checkpoints_go_on_while_bases_fail),
		TEST(a_reader_gets_no_base_whose_chunks_were_released),
		TEST(a_restore_waits_for_the_checkpoint_and_ends_the_base),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
