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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(loans_leave_in_their_places),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
