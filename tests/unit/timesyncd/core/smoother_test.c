/* The estimate for reference clocks, in noise and with a changing rate. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <math.h>

#include "common/prng.h"
#include "common/units.h"
#include "timesyncd/core/smoother.h"

/* One point a second, with uniform noise and a uniform walk of the rate. */
static double error_rms_ns(double noise_ns, double wander_ppb)
{
	struct smoother smoother = {0};
	struct prng prng;
	double truth_ns = 1e12, drift_ppb = 20000, sum = 0;

	prng_seed(&prng, 1);
	for (int64_t second = 0; second < 3000; second++) {
		drift_ppb += wander_ppb * (2 * prng_unit(&prng) - 1);
		truth_ns += drift_ppb;
		smoother_add(&smoother, second * NS_PER_SEC,
			     llround(truth_ns +
				     noise_ns * (2 * prng_unit(&prng) - 1)));

		double error_ns = (double)smoother_offset_at(
					  &smoother, second * NS_PER_SEC) -
				  truth_ns;

		sum += second >= 1000 ? error_ns * error_ns : 0;
	}
	return sqrt(sum / 2000);
}

static void noise_is_averaged_where_the_rate_is_steady(void **state)
{
	(void)state;
	assert_true(error_rms_ns(1e6, 1) < 1e5);
}

static void wander_is_followed_where_the_noise_is_small(void **state)
{
	(void)state;
	assert_true(error_rms_ns(10, 100) < 30);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(noise_is_averaged_where_the_rate_is_steady),
		cmocka_unit_test(wander_is_followed_where_the_noise_is_small),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
