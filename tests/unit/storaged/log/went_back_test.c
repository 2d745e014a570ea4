/* Work that is under way while the state of a node goes back. A full disk does
 * that; here an older checkpoint is restored, which needs no timing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>

#include "common/units.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/data/sweep.h"
#include "storaged/log/applier.h"
#include "storaged/log/checkpoint.h"
#include "storaged/log/state_scrub.h"
#include "storaged/log/read_barrier.h"
#include "storaged/server/readfile.h"
#include "tests/unit/storaged/trio.h"

#define FILE_BYTES 100000

static struct {
	struct trio *trio;
	struct storaged *s;
	uint64_t ino; /* of a file that the checkpoint lacks */
	uint32_t calls;
	enum rfs_err err;
} f;

/* The first base would otherwise come by itself, during a test. */
static bool has_checkpoint(struct trio *trio)
{
	return checkpoint_want_base(trio->nodes[0].s.checkpoint, 1) != NULL;
}

static bool is_whole(struct trio *trio)
{
	return !trio->nodes[0].filling;
}

static int begin(void **state)
{
	static const uint8_t data[FILE_BYTES];

	(void)state;
	f.trio = trio_new(1);
	f.s = &f.trio->nodes[0].s;
	f.calls = 0;
	trio_until(f.trio, is_whole);
	trio_until(f.trio, has_checkpoint);
	assert_int_equal(trio_put(f.trio, 1, "small", data, 10), RFS_ERR_OK);
	assert_int_equal(trio_put(f.trio, 1, "f", data, sizeof(data)),
			 RFS_ERR_OK);
	f.ino = trio_find(f.trio, 1, "f");
	trio_until(f.trio, trio_all_applied);
	return 0;
}

static int end(void **state)
{
	(void)state;
	trio_free(f.trio);
	return 0;
}

static void go_back(void)
{
	applier_commit(f.s->applier);
	state_scrub_stop(f.s->state_scrub);
	assert_false(state_went_back(f.s->state));
	assert_int_equal(state_stage(f.s->state, 1), RFS_ERR_OK);
	assert_int_equal(state_restore(f.s->state), RFS_ERR_OK);
	assert_true(state_went_back(f.s->state));
}

static bool was_called(struct trio *trio)
{
	(void)trio;
	return f.calls > 0;
}

static void on_done(void *ctx, enum rfs_err err)
{
	(void)ctx;
	f.calls++;
	f.err = err;
}

static void on_read(void *ctx, enum rfs_err err,
		    const struct readfile_answer *answer)
{
	(void)answer;
	on_done(ctx, err);
}

static bool delete_chunk(void *ctx, uint64_t id, uint64_t file_bytes)
{
	(void)file_bytes;
	chunks_delete(ctx, id);
	return true;
}

/* Without its chunk, the read maps the file again. */
static void a_read_does_not_miss_a_file_that_exists(void **state)
{
	const struct readfile_question question = {.ino = f.ino, .length = 1};

	(void)state;
	chunks_each(f.s->chunks, delete_chunk, f.s->chunks);
	readfile_start(f.s->readfile, &question, on_read, NULL);
	go_back();
	trio_until(f.trio, was_called);
	assert_int_equal(f.err, RFS_ERR_NO_QUORUM);
}

static void a_stale_read_does_not_count_on_the_newer_state(void **state)
{
	const int64_t stale_ns = 3600 * NS_PER_SEC;

	(void)state;
	read_barrier_pass(f.s->read_barrier, NULL, stale_ns, on_done, NULL);
	assert_int_equal(f.calls, 1);
	go_back();
	read_barrier_pass(f.s->read_barrier, NULL, stale_ns, on_done, NULL);
	assert_int_equal(f.calls, 1);
}

/* Its data is the count of reads before the view was asked for. */
static void go_back_after_barrier(struct ev_loop *loop, ev_prepare *watcher,
				  int events)
{
	(void)events;
	if (f.s->counters.reads_by_raftd == *(uint64_t *)watcher->data)
		return;
	ev_prepare_stop(loop, watcher);
	go_back();
}

static void a_backup_does_not_get_the_older_state(void **state)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	uint64_t reads = f.s->counters.reads_by_raftd;
	ev_prepare watcher;

	(void)state;
	ev_prepare_init(&watcher, go_back_after_barrier);
	watcher.data = &reads;
	ev_prepare_start(f.trio->loop, &watcher);
	request.op = DISTRIBUTED_FS__FILE_OP__OP_OPEN_VIEW;
	assert_int_equal(trio_ask(f.trio, 1, &request), RFS_ERR_NOT_WHOLE);
	assert_false(ev_is_active(&watcher));
}

static bool has_listed(struct trio *trio)
{
	sweep_set_caught_up(trio->nodes[0].s.sweep, true);
	return sweep_listed_count(trio->nodes[0].s.sweep) > 0;
}

static void count_tick(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)timer;
	(void)events;
	f.calls++;
}

/* The sweep's own timer is faster, and needs two calls. */
static bool has_had_time(struct trio *trio)
{
	(void)trio;
	return f.calls >= 5;
}

static void a_sweep_spares_the_chunks_of_later_entries(void **state)
{
	struct chunk_gc *gc = f.s->chunk_gc;
	ev_timer ticks;

	(void)state;
	go_back();
	trio_until(f.trio, has_listed);
	ev_timer_init(&ticks, count_tick, 0.02, 0.02);
	ev_timer_start(f.trio->loop, &ticks);
	trio_until(f.trio, has_had_time);
	ev_timer_stop(f.trio->loop, &ticks);
	assert_int_equal(chunk_gc_waiting(gc), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			a_read_does_not_miss_a_file_that_exists, begin, end),
		cmocka_unit_test_setup_teardown(
			a_stale_read_does_not_count_on_the_newer_state, begin,
			end),
		cmocka_unit_test_setup_teardown(
			a_backup_does_not_get_the_older_state, begin, end),
		cmocka_unit_test_setup_teardown(
			a_sweep_spares_the_chunks_of_later_entries, begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
