/* File time rises, and reaches its target. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_rises_strictly_whatever_the_targets),
		cmocka_unit_test(a_slew_ends_at_the_target),
		cmocka_unit_test(a_jump_of_the_stamps_does_not_count_twice),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
