/* Days of rounds: how near file time stays, how smoothly, with how many
 * entries. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>

#include "common/prng.h"
#include "storaged/core/time/wallsteer.h"

#define START_NS (1800000000 * NS_PER_SEC)
#define ROUND_NS (16 * NS_PER_SEC)
#define HOUR_NS	 (3600 * NS_PER_SEC)
#define DAY_NS	 (24 * HOUR_NS)

struct run {
	struct prng prng;
	struct wallsteer steer;
	struct filetime time;
	struct wallsteer_round rules;
	int64_t age_ns;
	int64_t wall_ns, wall_ppb; /* the majority less the stamps */
	int64_t noise_ns;
	uint32_t orders;
	int64_t worst_ns, worst_ppb; /* of file time against the majority */
};

static struct run new_run(int64_t wall_ppb, bool of_reference)
{
	struct run run = {
		.rules = {.count = 3,
			  .voter_count = 3,
			  .of_reference = of_reference,
			  .floor_ns = INT64_MAX},
		.wall_ppb = wall_ppb,
		.noise_ns = of_reference ? 100 * NS_PER_US : NS_PER_MS,
	};

	prng_seed(&run.prng, 1);
	return run;
}

/* The third voter is a day ahead. */
static void vote(struct run *run, bool set_back)
{
	const int64_t ts_ns = START_NS + run->age_ns;
	struct wallsteer_round round = run->rules;
	struct filetime_order order;
	struct wallvote votes[3];

	for (int i = 0; i < 3; i++) {
		const int64_t low_ns =
			run->wall_ns + (i == 2 ? DAY_NS : 0) -
			(int64_t)prng_below(&run->prng,
					    (uint64_t)run->noise_ns);

		votes[i] = (struct wallvote){{low_ns, low_ns + run->noise_ns},
					     set_back};
	}
	round.votes = votes;
	round.ts_ns = ts_ns;
	if (!wallsteer_decide(&run->steer, &round, run->time, ts_ns, &order))
		return;
	assert_int_equal(filetime_steer(&run->time, ts_ns, &order), RFS_ERR_OK);
	run->orders++;
}

static void pass(struct run *run, int64_t for_ns)
{
	run->worst_ns = run->worst_ppb = 0;
	for (; for_ns > 0; for_ns -= ROUND_NS) {
		const int64_t was_ns = run->time.shift_ns - run->wall_ns;

		vote(run, false);
		run->age_ns += ROUND_NS;
		run->wall_ns += units_scale_ppb(ROUND_NS, run->wall_ppb);
		run->time = filetime_advance(run->time, ROUND_NS);
		const int64_t off_ns = run->time.shift_ns - run->wall_ns;

		if (llabs(off_ns) > run->worst_ns)
			run->worst_ns = llabs(off_ns);
		if (llabs(off_ns - was_ns) / 16 > run->worst_ppb)
			run->worst_ppb = llabs(off_ns - was_ns) / 16;
	}
}

static void a_week_stays_within_12_ms_and_needs_few_entries(void **state)
{
	static const int64_t rates_ppb[] = {-200000, -20000, 300, 20000, 90000};

	(void)state;
	for (size_t i = 0; i < sizeof(rates_ppb) / sizeof(*rates_ppb); i++) {
		struct run run = new_run(rates_ppb[i], false);

		pass(&run, HOUR_NS);
		assert_true(run.worst_ns < 40 * NS_PER_MS);
		pass(&run, 7 * DAY_NS);
		assert_true(run.worst_ns < 12 * NS_PER_MS);
		assert_true(run.worst_ppb < 60000);
		assert_in_range(run.orders, 1, 8);
		assert_int_equal(run.time.line.steps, 0);
	}
}

static void a_reference_is_followed_within_2_ms_by_any_leader(void **state)
{
	struct run run = new_run(20000, true);

	(void)state;
	for (int leader = 0; leader < 24; leader++) {
		pass(&run, HOUR_NS);
		assert_true(run.worst_ns < 2 * NS_PER_MS);
		run.wall_ppb = -run.wall_ppb;
		run.steer = (struct wallsteer){0};
	}
	assert_true(run.orders < 24 * 4);
}

static void clocks_that_were_set_tell_no_rate(void **state)
{
	struct run run = new_run(0, false);

	(void)state;
	pass(&run, 10 * ROUND_NS);
	assert_int_equal(run.orders, 0);
	run.wall_ns = -5 * NS_PER_SEC;
	pass(&run, 4 * HOUR_NS);
	assert_int_equal(run.orders, 1);
	pass(&run, DAY_NS);
	assert_true(run.worst_ns < 2 * NS_PER_MS);
	assert_int_equal(run.time.line.steps, 0);
}

static void a_majority_only_undoes_the_jump_of_a_cold_start(void **state)
{
	struct run run = new_run(0, false);

	(void)state;
	run.wall_ns = -DAY_NS;
	vote(&run, false);
	run.rules.floor_ns = START_NS - HOUR_NS;
	vote(&run, false);
	run.rules.floor_ns = START_NS - 2 * DAY_NS;
	vote(&run, true);
	assert_int_equal(run.time.line.steps, 0);
	vote(&run, false);
	assert_true(llabs(run.time.shift_ns + DAY_NS) <= NS_PER_MS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_week_stays_within_12_ms_and_needs_few_entries),
		cmocka_unit_test(
			a_reference_is_followed_within_2_ms_by_any_leader),
		cmocka_unit_test(clocks_that_were_set_tell_no_rate),
		cmocka_unit_test(
			a_majority_only_undoes_the_jump_of_a_cold_start),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
