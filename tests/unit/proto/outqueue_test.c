/* Lent and copied data leave as the same stream of bytes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>
#include <sys/param.h>

#include "common/prng.h"
#include "proto/block.h"
#include "proto/outqueue.h"
#include "proto/storage.pb-c.h"

/* One frame for both queues; only `lending` may get it as a loan. The data has
 * a field before and after it, or none. */
static void add(struct outqueue *lending, struct outqueue *copying,
		struct prng *prng)
{
	DistributedFs__ChunkPut put = DISTRIBUTED_FS__CHUNK_PUT__INIT;
	const size_t bytes = prng_below(prng, 3000);
	size_t capacity;
	uint8_t *block = block_take(bytes, &capacity);

	for (size_t i = 0; i < bytes; i++)
		block[i] = (uint8_t)prng_next(prng);
	put.id = prng_below(prng, 2);
	put.data = (ProtobufCBinaryData){bytes, block};
	put.head = (ProtobufCBinaryData){prng_below(prng, 2), (uint8_t *)"h"};
	const struct loan loan = {block, {block, bytes}};
	const struct frame_head head = {
		.body_bytes =
			(uint32_t)protobuf_c_message_get_packed_size(&put.base),
	};

	assert_true(outqueue_add(lending, &head, &put.base,
				 prng_below(prng, 3) ? &loan : NULL));
	assert_true(outqueue_add(copying, &head, &put.base, NULL));
	block_give(block); /* the next frame takes it, unless it is held */
}

static void loans_leave_in_their_places(void **state)
{
	struct outqueue lending = {0};
	struct outqueue copying = {0};
	struct prng prng;
	size_t lent_most = 0;

	(void)state;
	prng_seed(&prng, 1);
	for (int step = 0; step < 20000; step++) {
		if (outqueue_bytes(&lending) == 0 || prng_below(&prng, 4) == 0)
			add(&lending, &copying, &prng);
		assert_int_equal(outqueue_bytes(&lending),
				 outqueue_bytes(&copying));
		const struct bytes front = outqueue_front(&lending);
		const size_t most = 1 + prng_below(&prng, 2000);
		const size_t bytes = MIN(front.bytes, most);

		assert_true(bytes > 0);
		assert_memory_equal(front.data, outqueue_front(&copying).data,
				    bytes);
		lent_most = MAX(lent_most, lending.lent_bytes);
		outqueue_consume(&lending, bytes);
		outqueue_consume(&copying, bytes);
	}
	assert_true(lent_most > 6000); /* several loans at a time */
	add(&lending, &copying, &prng);
	outqueue_fini(&lending);
	outqueue_fini(&copying);
}

static void add_numbered(struct outqueue *queue, uint64_t id, bool is_deferred)
{
	DistributedFs__ChunkPut put = DISTRIBUTED_FS__CHUNK_PUT__INIT;
	size_t capacity;
	uint8_t *block = memset(block_take(100, &capacity), (int)id, 100);
	const struct loan loan = {block, {block, 100}};

	put.id = id;
	put.data = (ProtobufCBinaryData){100, block};
	put.head = (ProtobufCBinaryData){1, (uint8_t *)"h"};
	const struct frame_head head = {
		.body_bytes =
			(uint32_t)protobuf_c_message_get_packed_size(&put.base),
	};

	assert_true(is_deferred ? outqueue_defer(queue, &head, &put.base, &loan)
				: outqueue_add(queue, &head, &put.base, NULL));
	block_give(block);
}

static void expect_next(struct outqueue *queue, uint64_t id)
{
	struct outqueue expected = {0};

	add_numbered(&expected, id, false);
	while (outqueue_bytes(&expected) > 0) {
		assert_int_equal(*outqueue_front(queue).data,
				 *outqueue_front(&expected).data);
		outqueue_consume(queue, 1);
		outqueue_consume(&expected, 1);
	}
	outqueue_fini(&expected);
}

static void deferred_frames_are_overtaken_but_get_their_turn(void **state)
{
	struct outqueue queue = {0};

	(void)state;
	add_numbered(&queue, 1, true);
	const size_t frame_bytes = outqueue_bytes(&queue);

	for (uint64_t id = 2; id <= 4; id++)
		add_numbered(&queue, id, true);
	add_numbered(&queue, 5, false);
	expect_next(&queue, 1);
	add_numbered(&queue, 6, false);
	expect_next(&queue, 5);
	expect_next(&queue, 2);
	expect_next(&queue, 6);
	assert_int_equal(outqueue_bytes(&queue), 2 * frame_bytes);
	outqueue_fini(&queue);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(loans_leave_in_their_places),
		cmocka_unit_test(
			deferred_frames_are_overtaken_but_get_their_turn),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
