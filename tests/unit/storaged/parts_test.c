/* A storaged that stops while requests are under way. It must leave no watcher
 * in the loop; under AddressSanitizer, also no leak and no use of a freed
 * module. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/locktable.h"
#include "proto/activity.h"
#include "storaged/data/backfill.h"
#include "storaged/data/fetch.h"
#include "storaged/log/checkpoint.h"
#include "storaged/request/meters.h"
#include "tests/unit/storaged/trio.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

static uint8_t large[200000];

static int setup(void **state)
{
	*state = trio_new(3);
	return 0;
}

static int teardown(void **state)
{
	trio_free(*state);
	return 0;
}

static void stop_all(struct trio *trio)
{
	for (uint32_t node = 1; node <= trio->count; node++)
		if (trio->nodes[node - 1].up)
			trio_stop(trio, node);
	assert_false(ev_run(trio->loop, EVRUN_NOWAIT));
}

static uint64_t make_file(struct trio *trio, size_t bytes)
{
	assert_int_equal(trio_put(trio, 1, "f", large, bytes), RFS_ERR_OK);
	return trio_find(trio, 1, "f");
}

static DistributedFs__FileRequest request_for(DistributedFs__FileOp op,
					      uint64_t ino)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	request.op = op;
	request.ino = ino;
	return request;
}

static bool a_request_waits(struct trio *trio)
{
	DistributedFs__Activity *activity = activity_begin();

	meters_report(trio->nodes[0].s.meters, activity);
	return activity->waiting > 0;
}

static void an_upload_without_a_majority_ends(void **state)
{
	struct trio *trio = *state;
	DistributedFs__FileRequest write =
		request_for(OP(WRITE), make_file(trio, 1));

	trio_stop(trio, 2);
	trio_stop(trio, 3);
	write.data = (ProtobufCBinaryData){sizeof(large), large};
	trio_send(trio, 1, &write);
	trio_until(trio, a_request_waits);
	stop_all(trio);
}

static void a_change_at_the_read_barrier_ends(void **state)
{
	struct trio *trio = *state;
	DistributedFs__FileRequest allocate =
		request_for(OP(FALLOCATE), make_file(trio, 1));

	trio->refuse_reads = true;
	allocate.length = 4096;
	trio_send(trio, 1, &allocate);
	trio_until(trio, a_request_waits);
	stop_all(trio);
}

static bool delete_chunk(void *ctx, uint64_t id, uint64_t file_bytes)
{
	(void)file_bytes;
	chunks_delete(ctx, id);
	return true;
}

static bool is_fetching(struct trio *trio)
{
	return fetch_active(trio->nodes[0].s.fetch) > 0;
}

static void a_read_that_fetches_its_data_ends(void **state)
{
	struct trio *trio = *state;
	struct chunks *chunks = trio->nodes[0].s.chunks;

	trio_stop(trio, 3); /* so the write waits for the copy of node 1 */
	DistributedFs__FileRequest read =
		request_for(OP(READ), make_file(trio, sizeof(large)));

	trio_stop(trio, 2);
	chunks_each(chunks, delete_chunk, chunks);
	read.length = sizeof(large);
	trio_send(trio, 1, &read);
	trio_until(trio, a_request_waits);
	trio_until(trio, is_fetching);
	stop_all(trio);
}

static bool is_whole(struct trio *trio)
{
	return backfill_is_whole(trio->nodes[0].s.backfill);
}

static bool makes_checkpoint(struct trio *trio)
{
	return checkpoint_is_running(trio->nodes[0].s.checkpoint);
}

static void a_view_that_waits_for_its_checkpoint_ends(void **state)
{
	struct trio *trio = *state;
	DistributedFs__FileRequest open = request_for(OP(OPEN_VIEW), 0);

	trio_until(trio, is_whole);
	trio_send(trio, 1, &open);
	trio_until(trio, makes_checkpoint);
	stop_all(trio);
}

static bool has_open_batch(struct trio *trio)
{
	return state_batch_count(trio->nodes[0].s.state) > 0;
}

/* The stop commits the batch, and the state reports the lock. */
static void a_lock_in_the_last_batch_is_reported_to_a_live_module(void **state)
{
	struct trio *trio = *state;
	DistributedFs__FileRequest take =
		request_for(OP(LOCK), make_file(trio, 1));
	struct lock lock = {.owner = 1, .last = LOCKTABLE_END};
	uint8_t image[LOCKTABLE_LOCK_BYTES];
	struct writer w;

	writer_init(&w, image, sizeof(image));
	locktable_write(&w, &(struct locktable){.locks = &lock, .count = 1});
	take.data = (ProtobufCBinaryData){sizeof(image), image};
	trio_send(trio, 1, &take);
	trio_until(trio, has_open_batch);
	stop_all(trio);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_upload_without_a_majority_ends),
		TEST(a_change_at_the_read_barrier_ends),
		TEST(a_read_that_fetches_its_data_ends),
		TEST(a_view_that_waits_for_its_checkpoint_ends),
		TEST(a_lock_in_the_last_batch_is_reported_to_a_live_module),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
