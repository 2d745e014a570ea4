/* Sets of dirty ranges, compared with a flat array of bytes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/mount/core/rangeset.h"
#include "common/prng.h"

#define WINDOW RANGESET_WINDOW_BYTES
#define SPAN   400u
#define BASE   (WINDOW - SPAN / 2) /* a border lies in the middle */

static uint8_t zeros[WINDOW];

static void put(struct rangeset *set, uint64_t offset, const uint8_t *data,
		size_t bytes)
{
	while (bytes > 0) {
		const size_t part = rangeset_in_window(offset, bytes);

		assert_int_equal(rangeset_put(set, offset, data, part),
				 RFS_ERR_OK);
		offset += part;
		data += part;
		bytes -= part;
	}
}

/* In the model, 0 is a byte that was not written. */
static void assert_same(const struct rangeset *set, const uint8_t model[SPAN])
{
	uint8_t seen[SPAN] = {0};
	uint64_t bytes = 0, end = 0;

	for (size_t i = 0; i < set->count; i++) {
		const struct range *range = &set->list[i];

		assert_true(range->offset > end ||
			    (range->offset == end && end == WINDOW));
		end = range_end(range);
		assert_int_equal(range->offset / WINDOW, (end - 1) / WINDOW);
		assert_int_equal(rangeset_find(set, end - 1), i);
		assert_int_equal(rangeset_find(set, end), i + 1);
		assert_null(memchr(range->data, 0, range->bytes));
		bytes += range->bytes;
	}
	assert_int_equal(set->bytes, bytes);
	assert_int_equal(rangeset_end(set), end);
	rangeset_lay_over(set, BASE, seen, SPAN);
	assert_memory_equal(seen, model, SPAN);
}

static void check_part(const struct rangeset *set, const uint8_t model[SPAN],
		       size_t at, size_t bytes)
{
	struct rangeset copy = {.count = 0}, probe = {.count = 0};
	uint8_t part[SPAN] = {0};

	memcpy(part + at, model + at, bytes);
	assert_int_equal(rangeset_copy(&copy, set, BASE + at, bytes),
			 RFS_ERR_OK);
	assert_same(&copy, part);
	put(&probe, BASE + at, zeros, bytes);
	assert_int_equal(rangeset_overlap(set, &probe), copy.count > 0);
	assert_int_equal(rangeset_overlap(&probe, set), copy.count > 0);
	rangeset_fini(&copy);
	rangeset_fini(&probe);
}

/* Reads a batch as a node does. */
static void take_from(struct rangeset *set, uint8_t model[SPAN], size_t index)
{
	struct rangeset_batch batch;
	const uint8_t *data;
	struct reader r;

	assert_int_equal(rangeset_take(set, index, &batch), RFS_ERR_OK);
	assert_int_equal(batch.table.bytes,
			 batch.set.count > 1
				 ? batch.set.count * COMMAND_RANGE_BYTES
				 : 0);
	reader_init(&r, batch.table.data, batch.table.bytes);
	data = batch.data;
	for (size_t i = 0; i < batch.set.count; i++) {
		const struct range *range = &batch.set.list[i];

		if (batch.set.count > 1) {
			const struct command_range row = command_range_read(&r);

			assert_int_equal(row.offset, range->offset);
			assert_int_equal(row.bytes, range->bytes);
		}
		assert_ptr_equal(range->data, data);
		assert_memory_equal(data, model + (range->offset - BASE),
				    range->bytes);
		memset(model + (range->offset - BASE), 0, range->bytes);
		data += range->bytes;
	}
	assert_int_equal(data - batch.data, batch.set.bytes);
	rangeset_batch_fini(&batch);
}

static void take_step(struct prng *prng, struct rangeset *set,
		      uint8_t model[SPAN])
{
	const size_t at = prng_below(prng, SPAN);
	const size_t most = prng_below(prng, 8) == 0 ? 100 : 8;
	const size_t bytes = 1 + prng_below(prng, MIN(most, SPAN - at));
	const size_t index = rangeset_find(set, BASE + at);
	const uint64_t kind = prng_below(prng, 20);

	check_part(set, model, at, bytes);
	if (kind < 2 && index < set->count) {
		take_from(set, model, index);
	} else {
		for (size_t i = 0; i < bytes; i++)
			model[at + i] = (uint8_t)(1 + prng_below(prng, 255));
		put(set, BASE + at, model + at, bytes);
	}
	assert_same(set, model);
}

static void a_set_agrees_with_a_flat_array(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 100; seed++) {
		struct rangeset set = {.count = 0};
		uint8_t model[SPAN] = {0};
		struct prng prng;

		prng_seed(&prng, seed);
		for (int step = 0; step < 150; step++)
			take_step(&prng, &set, model);
		rangeset_fini(&set);
	}
}

static void ranges_end_at_borders_and_runs_do_not(void **state)
{
	struct rangeset set = {.count = 0};

	(void)state;
	put(&set, 0, zeros, 1);
	put(&set, WINDOW, zeros, WINDOW);
	put(&set, WINDOW - 5, zeros, 5);
	put(&set, 2 * WINDOW, zeros, 5);
	assert_int_equal(set.count, 4);
	assert_int_equal(rangeset_run_start(&set, 3), WINDOW - 5);
	assert_int_equal(rangeset_run_start(&set, 0), 0);
	rangeset_fini(&set);
}

static size_t take_first(struct rangeset *set)
{
	struct rangeset_batch batch;

	assert_int_equal(rangeset_take(set, 0, &batch), RFS_ERR_OK);
	const size_t count = batch.set.count;

	rangeset_batch_fini(&batch);
	return count;
}

static void a_batch_fits_into_one_command(void **state)
{
	struct rangeset set = {.count = 0};

	(void)state;
	for (uint64_t i = 0; i <= COMMAND_RANGES_MAX; i++)
		put(&set, 2 * i, zeros, 1);
	assert_int_equal(take_first(&set), COMMAND_RANGES_MAX);
	put(&set, WINDOW, zeros, WINDOW - 1);
	put(&set, 3 * WINDOW, zeros, 1);
	assert_int_equal(take_first(&set), 2);
	assert_int_equal(take_first(&set), 1);
	assert_int_equal(set.bytes, 0);
	rangeset_fini(&set);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_set_agrees_with_a_flat_array),
		cmocka_unit_test(ranges_end_at_borders_and_runs_do_not),
		cmocka_unit_test(a_batch_fits_into_one_command),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
