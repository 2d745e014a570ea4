/* The tracker beside the corridor, also on paths that its model does not fit.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <math.h>

#include "common/prng.h"
#include "common/units.h"
#include "timesyncd/core/tracker.h"

struct path {
	double there_ns, back_ns; /* mean queues */
	double detour_ns; /* each way, in every other stretch of 500 exchanges
			   */
	bool heavy_tail;
};

static double uniform(struct prng *prng)
{
	return (double)(prng_below(prng, 1000000) + 1) / 1e6;
}

static double queued_ns(struct prng *prng, const struct path *path,
			double mean_ns)
{
	double x = -log(uniform(prng));

	return mean_ns * (path->heavy_tail ? x * x : x);
}

/* RMS error of the tracker over that of the corridor; the wander is 10 ppb. */
static double error_ratio_at(struct path path, int gap_s, double way_ns)
{
	double offset_ns = 0, drift_ppb = 5000, tracked = 0, fitted = 0;
	struct tracker tracker = {0};
	struct corridor corridor;
	struct prng prng;

	prng_seed(&prng, 1);
	corridor_init(&corridor, 0, 50000);
	for (int64_t i = 1; i < 4000; i++) {
		const int64_t at_ns = i * gap_s * NS_PER_SEC;
		const double delay_ns =
			way_ns + (i / 500 % 2 ? path.detour_ns : 0);
		const double there_ns =
			delay_ns + queued_ns(&prng, &path, path.there_ns);
		const double back_ns =
			delay_ns + queued_ns(&prng, &path, path.back_ns);

		drift_ppb += (uniform(&prng) - 0.5) * 10 * sqrt(12 * gap_s);
		offset_ns += drift_ppb * gap_s;
		corridor_add(&corridor, at_ns, llround(offset_ns + there_ns),
			     llround(offset_ns - back_ns), NS_PER_MS);
		tracker_follow(&tracker, &corridor);
		if (!tracker.on || i < 100)
			continue;
		tracked += pow((double)tracker_offset_at(&tracker, at_ns) -
				       offset_ns,
			       2);
		fitted += pow((double)corridor.offset_ns - offset_ns, 2);
	}
	return sqrt(tracked / fitted);
}

static double error_ratio(struct path path)
{
	return error_ratio_at(path, 30, 30e6);
}

static void it_halves_the_error(void **state)
{
	(void)state;
	assert_true(error_ratio((struct path){1e6, 1e6, 0, false}) < 0.5);
}

static void of_unequal_queues_the_shorter_decides(void **state)
{
	(void)state;
	assert_true(error_ratio((struct path){2e6, 1e5, 0, false}) < 0.3);
	assert_true(error_ratio((struct path){1e4, 1e6, 0, false}) < 0.3);
}

static void it_follows_wander_on_a_lan(void **state)
{
	(void)state;
	assert_true(error_ratio_at((struct path){1e4, 1e4, 0, false}, 4, 1e5) <
		    0.6);
	assert_true(error_ratio_at((struct path){1e4, 1e4, 3e4, true}, 4, 1e5) <
		    1);
}

static void a_heavy_tail_does_no_harm(void **state)
{
	(void)state;
	assert_true(error_ratio((struct path){1e6, 1e6, 0, true}) < 1);
}

static void changes_of_the_route_do_no_harm(void **state)
{
	(void)state;
	assert_true(error_ratio((struct path){1e6, 1e6, 3e6, false}) < 1);
	assert_true(error_ratio((struct path){2e6, 1e5, 3e6, false}) < 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_halves_the_error),
		cmocka_unit_test(of_unequal_queues_the_shorter_decides),
		cmocka_unit_test(it_follows_wander_on_a_lan),
		cmocka_unit_test(a_heavy_tail_does_no_harm),
		cmocka_unit_test(changes_of_the_route_do_no_harm),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
