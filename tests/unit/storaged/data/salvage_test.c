/* The writing node computes a wrong hash, and leaves before anybody notices
 * (E5).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "storaged/disk/hash.h"
#include "tests/unit/storaged/trio.h"

#define BYTES 700000

static uint8_t data[BYTES];
static atomic_uint wrong_bytes; /* of the next hash of that data */

void __real_hash_bytes(const void *from, size_t bytes,
		       uint8_t hash[HASH_BYTES]);
void __wrap_hash_bytes(const void *from, size_t bytes,
		       uint8_t hash[HASH_BYTES]);

void __wrap_hash_bytes(const void *from, size_t bytes, uint8_t hash[HASH_BYTES])
{
	__real_hash_bytes(from, bytes, hash);
	if (bytes != BYTES)
		return;
	for (uint32_t i = atomic_exchange(&wrong_bytes, 0); i > 0; i--)
		hash[i - 1] ^= 1;
}

static bool is_settled(struct trio *trio)
{
	for (uint32_t i = 0; i < trio->count; i++)
		if (trio->nodes[i].up && !trio->nodes[i].attached)
			return false;
	return trio_all_applied(trio) && trio_all_connected(trio);
}

/* Only a bare majority gets the data. Of these nodes, node 2 is then removed.
 * Returns the result of a read on the last node. */
static enum rfs_err read_after_removal(const char *remaining, uint32_t wrong)
{
	const uint32_t count = (uint32_t)strlen(remaining);
	struct trio *trio = trio_new(count);

	for (size_t i = 0; i < BYTES; i++)
		data[i] = (uint8_t)(i * 31 >> 3);
	for (uint32_t node = count / 2 + 2; node <= count; node++)
		trio_stop(trio, node);
	wrong_bytes = wrong;
	assert_int_equal(trio_put(trio, 2, "f", data, BYTES), RFS_ERR_OK);
	assert_int_equal(wrong_bytes, 0);
	trio_stop(trio, 2);
	trio_set_members(trio, remaining);
	for (uint32_t node = count / 2 + 2; node <= count; node++)
		trio_start(trio, node);
	trio_until(trio, is_settled);

	const enum rfs_err err =
		trio_read(trio, count, trio_find(trio, count, "f"), 0, BYTES);

	if (err == RFS_ERR_OK) {
		assert_int_equal(trio->reply->data.len, BYTES);
		assert_memory_equal(trio->reply->data.data, data, BYTES);
	}
	trio_free(trio);
	return err;
}

static void one_copy_corrects_a_wrong_word(void **state)
{
	(void)state;
	assert_int_equal(read_after_removal("v-v", 8), RFS_ERR_OK);
}

static void two_copies_correct_any_hash_without_a_majority(void **state)
{
	(void)state;
	assert_int_equal(read_after_removal("v-vvv", HASH_BYTES), RFS_ERR_OK);
}

/* The data may be what is wrong. */
static void one_copy_with_another_hash_is_not_served(void **state)
{
	(void)state;
	assert_int_equal(read_after_removal("v-v", HASH_BYTES), RFS_ERR_IO);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_copy_corrects_a_wrong_word),
		cmocka_unit_test(
			two_copies_correct_any_hash_without_a_majority),
		cmocka_unit_test(one_copy_with_another_hash_is_not_served),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
