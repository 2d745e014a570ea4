/* Further seeds of the cheaper storms (storm.h). Mutants run against these. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/sim/clock/measure.h"
#include "tests/sim/clock/sim.h"

/* By default, raftfs-clocksim runs the seeds below this. */
#define FIRST_SEED 4

static void run_storm(const char *name, uint64_t first, uint64_t seeds)
{
	struct measure measure;

	measure_init(&measure);
	for (uint64_t i = 0; i < seeds; i++) {
		measure_run(&measure, scenario_by_name(name), first + i, 0);
		assert_int_equal(measure.violations, 0);
	}
	assert_true(measure.checks > measure.unusable);
}

static void a_single_host_keeps_its_bound(void **state)
{
	(void)state;
	run_storm("storm_host", FIRST_SEED, 10);
	/* A long pause between the second answer and the third. */
	run_storm("storm_host", 39, 1);
	/* An early pause that passes for a rate at first. */
	run_storm("storm_host", 49, 1);
	/* After a pause, a liar contradicts the bound before a true server. */
	run_storm("storm_host", 2661, 1);
	/* The last server to fall silent must not decide alone. */
	run_storm("storm_mixed", 10, 1);
	run_storm("storm_mixed", 57, 1);
	/* A server that was right in one dispute must open the next. */
	run_storm("storm_mixed", 5196, 1);
	/* Answers from before a pause arrive after a true request has left. */
	run_storm("storm_mixed", 6090, 1);
	run_storm("storm_mixed", FIRST_SEED, 6);
	run_storm("storm_own", FIRST_SEED, 2);
}

static void nodes_keep_their_bounds(void **state)
{
	(void)state;
	run_storm("storm_nodes", FIRST_SEED, 1);
}

/* The storm's network without its faults. */
static struct scenario calm(const char *name)
{
	struct scenario scenario = *scenario_by_name(name);

	scenario.each_second = pool_calm;
	scenario.loss = 0;
	return scenario;
}

static uint32_t count_wrong(const struct sim *sim)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < sim->count; i++)
		count += sim_read(sim, i).usable && !sim_read(sim, i).holds;
	return count;
}

static void expect_recovery(struct sim *sim)
{
	for (int i = 0; i < 1500; i++) {
		sim_run(sim, sim->now_ns + 100 * NS_PER_MS);
		assert_int_equal(count_wrong(sim), 0);
	}
	for (uint32_t i = 0; i < sim->count; i++)
		assert_int_equal(sim_read(sim, i).quality, TIMESYNC_SYNCED);
}

static void resting_nodes_learn_of_a_pause_at_once(void **state)
{
	const struct scenario scenario = calm("storm_pool");

	(void)state;
	for (uint64_t seed = 0; seed < 4; seed++) {
		struct sim *sim = sim_new(&scenario, seed, false);

		/* After its restart, this node has never asked a server. */
		sim_run(sim, 100 * NS_PER_SEC);
		sim_stop(sim, 2);
		sim_start(sim, 2);
		sim_run(sim, 200 * NS_PER_SEC);
		sim->pool.leapt_ns = (seed % 2 ? 3000 : 400) * NS_PER_MS;
		while (count_wrong(sim) == sim->count)
			sim_run(sim, sim->now_ns + 10 * NS_PER_MS);
		expect_recovery(sim);
		sim_free(sim);
	}
}

static void a_pause_after_the_first_answer_is_no_rate(void **state)
{
	const struct scenario scenario = calm("storm_host");

	(void)state;
	for (int64_t ms = 70; ms <= 200; ms += 10) {
		struct sim *sim = sim_new(&scenario, (uint64_t)ms, false);

		sim_run(sim, NS_PER_SEC);
		sim->pool.leapt_ns = ms * NS_PER_MS;
		sim_run(sim, 2 * NS_PER_SEC);
		expect_recovery(sim);
		sim_free(sim);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_single_host_keeps_its_bound),
		cmocka_unit_test(nodes_keep_their_bounds),
		cmocka_unit_test(resting_nodes_learn_of_a_pause_at_once),
		cmocka_unit_test(a_pause_after_the_first_answer_is_no_rate),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
