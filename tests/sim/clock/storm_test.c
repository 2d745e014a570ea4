/* Further seeds of the cheaper storms (storm.h). Mutants run against these. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/sim/clock/measure.h"

/* raftfs-clocksim --check runs the seeds below this. */
#define FIRST_SEED 4

static void run_storm(const char *name, uint64_t seeds)
{
	struct measure measure;

	measure_init(&measure);
	for (uint64_t i = 0; i < seeds; i++) {
		measure_run(&measure, scenario_by_name(name), FIRST_SEED + i,
			    0);
		assert_int_equal(measure.violations, 0);
	}
	assert_true(measure.checks > measure.unusable);
}

static void a_single_host_keeps_its_bound(void **state)
{
	(void)state;
	run_storm("storm_host", 10);
	run_storm("storm_mixed", 6);
	run_storm("storm_own", 2);
}

static void nodes_keep_their_bounds(void **state)
{
	(void)state;
	run_storm("storm_nodes", 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_single_host_keeps_its_bound),
		cmocka_unit_test(nodes_keep_their_bounds),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
