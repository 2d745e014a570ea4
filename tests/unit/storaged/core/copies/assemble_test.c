/* A chunk comes together if each block is sound somewhere. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "common/blocksum.h"
#include "common/prng.h"
#include "storaged/core/copies/assemble.h"

#define BLOCKS 12u
#define BYTES  (BLOCKS * BLOCKSUM_BYTES - 100)
#define COPIES 3u

static uint8_t truth[BYTES], copies[COPIES][BYTES], result[BYTES];
static uint32_t sums[BLOCKS];

static bool is_truth(void *ctx, const uint8_t *data, uint32_t bytes)
{
	(void)ctx;
	return memcmp(data, truth, bytes) == 0;
}

static struct assemble sound_copies(struct prng *prng)
{
	struct assemble job = {.chunk = 7,
			       .bytes = BYTES,
			       .copy_count = COPIES,
			       .has_right_hash = is_truth};

	for (size_t i = 0; i < BYTES; i++)
		truth[i] = (uint8_t)prng_below(prng, 256);
	for (uint32_t i = 0; i < BLOCKS; i++)
		sums[i] = blocksum(7, i, truth + (size_t)i * BLOCKSUM_BYTES,
				   i + 1 < BLOCKS ? BLOCKSUM_BYTES
						  : BLOCKSUM_BYTES - 100);
	for (uint32_t i = 0; i < COPIES; i++)
		job.copies[i] =
			(struct bytes){memcpy(copies[i], truth, BYTES), BYTES};
	return job;
}

static void damage(uint32_t copy, uint32_t block)
{
	copies[copy][(size_t)block * BLOCKSUM_BYTES + copy] ^= 1;
}

static void checksums_find_the_one_sound_copy_of_each_block(void **state)
{
	struct prng prng;

	(void)state;
	prng_seed(&prng, 1);
	for (int round = 0; round < 20; round++) {
		struct assemble job = sound_copies(&prng);

		job.block_sums = sums;
		for (uint32_t block = 0; block < BLOCKS; block++) {
			const uint32_t sound =
				(uint32_t)prng_below(&prng, COPIES);

			damage((sound + 1) % COPIES, block);
			damage((sound + 2) % COPIES, block);
		}
		assert_true(assemble_chunk(&job, result));
		assert_memory_equal(result, truth, BYTES);
	}
}

static void without_checksums_the_hash_decides(void **state)
{
	struct prng prng;

	(void)state;
	prng_seed(&prng, 2);
	struct assemble job = sound_copies(&prng);

	job.copies[2].bytes = BLOCKSUM_BYTES + 1;
	damage(0, 3);
	damage(1, 9);
	assert_true(assemble_chunk(&job, result));
	assert_memory_equal(result, truth, BYTES);
	damage(0, 9);
	assert_false(assemble_chunk(&job, result));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			checksums_find_the_one_sound_copy_of_each_block),
		cmocka_unit_test(without_checksums_the_hash_decides),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
