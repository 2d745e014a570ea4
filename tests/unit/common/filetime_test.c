/* File time rises, and reaches its target. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>

#include "common/filetime.h"
#include "common/prng.h"

static void it_rises_strictly_whatever_the_targets(void **state)
{
	struct filetime time = {0};
	int64_t ts_ns = 0, last_ns = 0;
	struct prng prng;

	(void)state;
	prng_seed(&prng, 1);
	for (int i = 0; i < 100000; i++) {
		int64_t elapsed_ns =
			1 + (int64_t)prng_below(&prng, UINT64_C(1) << i % 34);
		int64_t target_ns = (int64_t)prng_below(&prng, 4 * NS_PER_SEC) -
				    2 * NS_PER_SEC;

		ts_ns += elapsed_ns;
		time = i % 11 ? filetime_advance(time, elapsed_ns)
			      : filetime_enter_epoch(time, elapsed_ns);
		assert_true(ts_ns + time.shift_ns > last_ns);
		last_ns = ts_ns + time.shift_ns;
		if (i % 7 == 0)
			filetime_aim(&time, target_ns, false);
	}
}

static void a_slew_ends_at_the_target(void **state)
{
	const struct filetime time = {.target_ns = -NS_PER_MS};

	(void)state;
	assert_int_equal(filetime_at(time, 0, NS_PER_SEC), 999500000);
	assert_int_equal(filetime_at(time, 0, 10 * NS_PER_SEC), 9999000000);
}

static void a_jump_of_the_stamps_does_not_count_twice(void **state)
{
	const int64_t late_ns = 3600 * NS_PER_SEC;
	struct filetime time = {0};

	(void)state;
	filetime_aim(&time, late_ns, false);
	assert_int_equal(time.shift_ns, late_ns);
	time = filetime_enter_epoch(time, late_ns + NS_PER_SEC);
	assert_int_equal(time.shift_ns, 0);
	assert_int_equal(time.target_ns, 0);
}

/* I15: an order leaves the line as it was until its lead has passed. */
static void a_line_rises_strictly_and_keeps_its_guarantee(void **state)
{
	struct filetime time = {0};
	int64_t ts_ns = 0, last_ns = 0;
	uint32_t taken = 0;
	struct prng prng;

	(void)state;
	prng_seed(&prng, 1);
	for (int i = 0; i < 100000; i++) {
		const int64_t elapsed_ns =
			1 + (int64_t)prng_below(&prng, UINT64_C(1) << i % 38);
		const struct filetime_order order = {
			.move = FILETIME_ANNOUNCE,
			.serial = time.line.serial,
			.amount_ns = (int64_t)prng_below(&prng, 400 * PPB),
			.slew_ppb = -SHIFTLINE_RATE_MAX_PPB,
			.cruise_ppb = (int32_t)prng_below(&prng, 40000) - 20000,
		};

		/* Runs of stamps that are 1 ns apart. */
		for (int k = 0; k < (i % 500 ? 1 : 3000); k++) {
			const int64_t by_ns = k ? 1 : elapsed_ns;

			ts_ns += by_ns;
			time = i % 11 ? filetime_advance(time, by_ns)
				      : filetime_enter_epoch(time, by_ns);
			assert_true(ts_ns + time.shift_ns > last_ns);
			last_ns = ts_ns + time.shift_ns;
		}
		const int64_t end_ns = ts_ns + SHIFTLINE_LEAD_NS;
		const int64_t guaranteed_ns = shiftline_at(&time.line, end_ns);

		taken += filetime_steer(&time, ts_ns, &order) == RFS_ERR_OK;
		assert_true(llabs(shiftline_at(&time.line, end_ns) -
				  guaranteed_ns) <= 4);
	}
	assert_true(taken > 1000);
}

/* Commands without a session may be applied twice. */
static void an_order_counts_once_and_bad_ones_are_refused(void **state)
{
	struct filetime_order order = {FILETIME_STEP, 0, NS_PER_SEC, 0, 7};
	uint8_t image[FILETIME_ORDER_BYTES];
	const struct bytes bytes = {image, sizeof(image)};
	struct filetime time = {0};

	(void)state;
	filetime_order_encode(&order, image);
	assert_int_equal(filetime_order_decode(bytes, &order), RFS_ERR_OK);
	assert_int_equal(filetime_steer(&time, 5, &order), RFS_ERR_OK);
	assert_int_equal(filetime_steer(&time, 5, &order), RFS_ERR_STALE);
	assert_int_equal(filetime_at(time, 5, 5 + PPB), 5 + 2 * PPB + 7);
	order.cruise_ppb = SHIFTLINE_STEEPEST_PPB + 1;
	filetime_order_encode(&order, image);
	assert_int_equal(filetime_order_decode(bytes, &order), RFS_ERR_INVALID);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_rises_strictly_whatever_the_targets),
		cmocka_unit_test(a_slew_ends_at_the_target),
		cmocka_unit_test(a_jump_of_the_stamps_does_not_count_twice),
		cmocka_unit_test(a_line_rises_strictly_and_keeps_its_guarantee),
		cmocka_unit_test(an_order_counts_once_and_bad_ones_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
