/* The lanes give the hashes that OpenSSL gives. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/disk/hash_lanes.h"

#define BYTES_MAX (1u << 20)
#define APART	  77u /* no message but the first is aligned */

static void compare(const uint8_t *data, uint32_t count, size_t bytes)
{
	uint8_t hashes[HASH_LANES][HASH_BYTES], expected[HASH_BYTES];
	struct bytes messages[HASH_LANES] = {{NULL, 0}};

	for (size_t i = 0; i < count; i++)
		messages[i] = (struct bytes){data + i * APART, bytes >> i % 3};
	hash_lanes(messages, count, hashes);
	for (size_t i = 0; i < count; i++) {
		hash_bytes(messages[i].data, messages[i].bytes, expected);
		assert_memory_equal(hashes[i], expected, HASH_BYTES);
	}
}

static void each_lane_has_the_hash_of_its_message(void **state)
{
	static uint8_t data[BYTES_MAX + HASH_LANES * APART];

	(void)state;
	for (uint64_t i = 0; i < sizeof(data); i++)
		data[i] = (uint8_t)(i * i * 251 >> 7);
	for (uint32_t count = 1; count <= HASH_LANES; count++)
		for (size_t bytes = 0; bytes < 300; bytes++)
			compare(data, count, bytes);
	compare(data, HASH_LANES, BYTES_MAX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_lane_has_the_hash_of_its_message),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
