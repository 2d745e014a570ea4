/* Each direction's queue, whatever the clock and the spacing of the points. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <math.h>

#include "common/prng.h"
#include "common/units.h"
#include "timesyncd/core/queues.h"

static void the_median_has_half_of_the_values_below_it(void **state)
{
	(void)state;
	struct prng prng;

	prng_seed(&prng, 1);
	for (uint32_t round = 0; round < 2000; round++) {
		uint32_t count = 1 + round % QUEUES_POINTS, less = 0, more = 0;
		int64_t values[QUEUES_POINTS];

		for (uint32_t i = 0; i < count; i++)
			values[i] = (int64_t)prng_below(&prng, 2 + round % 97);

		int64_t median = queues_median(values, count);

		for (uint32_t i = 0; i < count; i++) {
			less += values[i] < median;
			more += values[i] > median;
		}
		assert_true(less <= count / 2 && more <= (count - 1) / 2);
	}
}

/* Returns how often the queues counted as lopsided, of 1000 points. */
static uint32_t feed(struct queues *queues, double there_ns, double back_ns)
{
	struct prng prng;
	uint32_t lopsided = 0;
	int64_t at_ns = 0;

	prng_seed(&prng, 2);
	for (uint32_t number = 1; number <= 1000; number++) {
		at_ns += NS_PER_SEC +
			 (int64_t)prng_below(&prng, 30 * NS_PER_SEC);

		int64_t offset_ns = at_ns / 20000;
		double there = -log(1 - prng_unit(&prng)) * there_ns;
		double back = -log(1 - prng_unit(&prng)) * back_ns;

		queues_add(queues, number,
			   (struct queues_point){at_ns,
						 offset_ns + llround(there)},
			   (struct queues_point){at_ns,
						 offset_ns - llround(back)});
		lopsided += queues->lopsided;
	}
	return lopsided;
}

static void unequal_queues_are_told_from_equal_ones(void **state)
{
	(void)state;
	struct queues queues = {0};

	assert_true(feed(&queues, 1e4, 1e6) > 980);
	assert_in_range((uint64_t)queues.upper.mean_ns, 5000, 20000);
	assert_in_range((uint64_t)queues.lower.mean_ns, 500000, 2000000);
	assert_true(feed(&queues, 1e5, 1e5) < 20);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_median_has_half_of_the_values_below_it),
		cmocka_unit_test(unequal_queues_are_told_from_equal_ones),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
