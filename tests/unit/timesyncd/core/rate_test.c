/* The proven mean rate, and the range that is assumed around it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/prng.h"
#include "common/units.h"
#include "timesyncd/core/rate.h"

#define RHO 200000

static bool holds(struct rate_range range, int64_t ppb)
{
	return rate_nearest_ppb(range, ppb) == ppb;
}

static void the_mean_is_true_from_the_start_and_narrows(void **state)
{
	struct prng prng;

	(void)state;
	prng_seed(&prng, 1);
	for (int64_t ppb = -180000000; ppb <= 220000000; ppb += 20000000) {
		struct rate_gauge gauge = {0};

		for (int64_t s = 0; s < 1000; s++) {
			/* The first answer is slow, and every tenth. */
			uint64_t way_ns = s % 10 == 0 ? 400000000 : 100000;
			struct interval proven = {s * ppb, s * ppb};

			proven.low_ns -= (int64_t)prng_below(&prng, way_ns);
			proven.high_ns += (int64_t)prng_below(&prng, way_ns);
			rate_gauge_add(&gauge, s * NS_PER_SEC, proven, RHO);
			assert_true(holds(rate_gauge_mean(&gauge), ppb));
			assert_true(s < 300 ||
				    rate_width_ppb(gauge.mean) < RHO / 100);
		}
	}
}

static void the_mean_follows_a_slow_change(void **state)
{
	struct rate_gauge gauge = {0};
	int64_t offset_ns = 0;

	(void)state;
	for (int64_t s = 0; s < 10000; s++) {
		offset_ns += 100 * s;
		rate_gauge_add(&gauge, s * NS_PER_SEC,
			       (struct interval){offset_ns - 100000,
						 offset_ns + 100000},
			       RHO);
		assert_true(holds(rate_allow(rate_gauge_mean(&gauge), RHO, RHO),
				  100 * s));
	}
}

static void
by_default_an_ordinary_clock_may_take_any_rate_within_rho(void **state)
{
	const struct rate_range ordinary = {190000, 191000};
	const struct rate_range fast = {480000, 481000};

	(void)state;
	assert_true(holds(rate_allow(ordinary, RHO, RHO), -RHO));
	assert_true(holds(rate_allow(ordinary, RHO, RHO), 391000));
	assert_int_equal(rate_width_ppb(rate_allow(ordinary, 15000, RHO)),
			 31000);
	assert_int_equal(rate_width_ppb(rate_allow(fast, RHO, RHO)), 401000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_mean_is_true_from_the_start_and_narrows),
		cmocka_unit_test(the_mean_follows_a_slow_change),
		cmocka_unit_test(
			by_default_an_ordinary_clock_may_take_any_rate_within_rho),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
