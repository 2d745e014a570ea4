/* Days of rounds: how near file time stays, how smoothly, with how many
 * entries. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>

#include "common/prng.h"
#include "storaged/core/command.h"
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
	int64_t round_ns;
	int64_t own_off_ns; /* the leader's UTC less the majority's */
	uint32_t orders;
	int64_t worst_ns, worst_ppb; /* of file time against the majority */
};

static struct run new_run(int64_t wall_ppb, bool of_reference)
{
	struct run run = {
		.rules = {.of_reference = of_reference},
		.wall_ppb = wall_ppb,
		.round_ns = ROUND_NS,
		.noise_ns = of_reference ? 100 * NS_PER_US : NS_PER_MS,
	};

	prng_seed(&run.prng, 1);
	return run;
}

static void assert_log_takes(const struct filetime_order *order)
{
	uint8_t data[FILETIME_ORDER_BYTES], image[128];
	struct command command = {.op = COMMAND_STEER_TIME,
				  .target = 1,
				  .data = {data, sizeof(data)}};
	size_t bytes;

	filetime_order_encode(order, data);
	assert_int_equal(command_encode(&command, image, sizeof(image), &bytes),
			 RFS_ERR_OK);
	assert_int_equal(command_decode(image, bytes, &command), RFS_ERR_OK);
}

static struct wallvote_verdict
weigh(const struct run *run, const struct wallvote *votes, uint32_t count)
{
	return wallvote_weigh(&(struct wallvote_round){votes, count, 3,
						       START_NS + run->age_ns},
			      &run->time);
}

/* The third voter is a day ahead. */
static void vote(struct run *run)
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

		votes[i] = (struct wallvote){
			.shift = {low_ns, low_ns + run->noise_ns},
			.worth = round.of_reference ? EVIDENCE_KEPT
						    : EVIDENCE_BOOTED,
			.is_utc = round.of_reference};
	}
	round.verdict = weigh(run, votes, 3);
	round.ts_ns = ts_ns;
	round.own.low_ns = round.own.high_ns = run->wall_ns + run->own_off_ns;
	if (!wallsteer_decide(&run->steer, &round, run->time, ts_ns, &order))
		return;
	assert_int_equal(filetime_steer(&run->time, ts_ns, &order), RFS_ERR_OK);
	assert_log_takes(&order);
	run->orders++;
}

static void pass(struct run *run, int64_t for_ns)
{
	run->worst_ns = run->worst_ppb = 0;
	for (; for_ns > 0; for_ns -= run->round_ns) {
		const int64_t was_ns = run->time.shift_ns - run->wall_ns;

		vote(run);
		run->age_ns += run->round_ns;
		run->wall_ns += units_scale_ppb(run->round_ns, run->wall_ppb);
		run->time = filetime_advance(run->time, run->round_ns);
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

static void booted_clocks_never_step_the_date_back(void **state)
{
	struct run run = new_run(0, false);

	(void)state;
	run.wall_ns = -2 * DAY_NS;
	vote(&run);
	assert_int_equal(run.orders, 0);
}

static void the_word_follows_only_most_counts_forward(void **state)
{
	struct run run = new_run(0, false);
	struct wallvote counts[3] = {
		{.shift = {DAY_NS, DAY_NS}, .worth = EVIDENCE_BOOTED},
		{.shift = {9 * DAY_NS, 9 * DAY_NS}, .worth = EVIDENCE_BOOTED},
		{.shift = {DAY_NS, DAY_NS}, .worth = EVIDENCE_BOOTED},
	};
	struct filetime_order order;

	(void)state;
	assert_true(wallsteer_set(run.time, START_NS, -HOUR_NS, &order));
	assert_int_equal(filetime_steer(&run.time, START_NS, &order),
			 RFS_ERR_OK);
	struct wallvote_verdict verdict = weigh(&run, counts, 2);

	assert_false(wallsteer_follow_counts(&verdict, run.time, &order));
	verdict = weigh(&run, counts, 3);
	assert_true(wallsteer_follow_counts(&verdict, run.time, &order));
	assert_int_equal(filetime_steer(&run.time, START_NS, &order),
			 RFS_ERR_OK);
	assert_int_equal(run.time.shift_ns, DAY_NS);
	assert_int_equal(shiftline_word(&run.time.line), SHIFTLINE_WORD_HELD);
	assert_false(wallsteer_follow_counts(&verdict, run.time, &order));
}

static const int64_t odd_ppb[] = {480000,    -500000,	900000,
				  -90909091, 111111111, 0};

static void any_oscillator_follows(bool of_reference, int64_t after_ns,
				   int64_t within_ns)
{
	struct run run = new_run(0, of_reference);

	run.noise_ns = of_reference ? 30 * NS_PER_MS : NS_PER_MS;
	run.rules.own_bound_ns = within_ns;
	for (size_t i = 0; i < sizeof(odd_ppb) / sizeof(*odd_ppb); i++) {
		run.wall_ppb = odd_ppb[i];
		run.steer = (struct wallsteer){0};
		run.round_ns = NS_PER_SEC / 4;
		pass(&run, after_ns);
		run.orders = 0;
		run.round_ns = of_reference ? NS_PER_SEC : ROUND_NS;
		pass(&run, HOUR_NS);
		assert_in_range(run.worst_ns, 0,
				of_reference ? within_ns : 40 * NS_PER_MS);
		pass(&run, 6 * HOUR_NS);
		assert_in_range(run.worst_ns, 0, within_ns);
		assert_in_range(run.orders, 0, 8);
	}
}

static void any_oscillator_stays_within_the_bound_to_utc(void **state)
{
	(void)state;
	any_oscillator_follows(true, 4 * NS_PER_SEC, 300 * NS_PER_US);
}

static void any_oscillator_follows_the_wall_clocks(void **state)
{
	(void)state;
	any_oscillator_follows(false, 60 * NS_PER_SEC, 12 * NS_PER_MS);
}

static void a_pause_or_a_step_back_of_utc_is_soon_made_up(void **state)
{
	static const int64_t jumps_ms[] = {3000, 100, -1000};
	struct run run = new_run(20000, true);

	(void)state;
	run.round_ns = NS_PER_SEC;
	for (size_t i = 0; i < sizeof(jumps_ms) / sizeof(*jumps_ms); i++) {
		run.wall_ns += jumps_ms[i] * NS_PER_MS;
		pass(&run, (jumps_ms[i] > 0 ? 2 : 14) * NS_PER_SEC);
		pass(&run, HOUR_NS);
		assert_in_range(run.worst_ns, 0, 2 * NS_PER_MS);
	}
}

static void a_leader_with_a_wrong_utc_moves_nothing(void **state)
{
	struct run run = new_run(0, true);

	(void)state;
	run.rules.own_bound_ns = NS_PER_MS;
	run.own_off_ns = DAY_NS;
	pass(&run, HOUR_NS);
	assert_int_equal(run.orders, 0);
}

static void nor_does_it_when_only_one_other_node_votes(void **state)
{
	const struct wallvote votes[] = {
		{{DAY_NS, DAY_NS}, EVIDENCE_KEPT, true, 0},
		{{0, 0}, EVIDENCE_KEPT, true, 0}};
	struct run run = new_run(0, true);
	struct filetime_order order;

	(void)state;
	run.rules.verdict = weigh(&run, votes, 2);
	run.rules.ts_ns = START_NS;
	run.rules.own = votes[0].shift;
	run.rules.own_bound_ns = NS_PER_MS;
	assert_false(wallsteer_decide(&run.steer, &run.rules, run.time,
				      START_NS, &order));
}

static void a_new_leader_keeps_the_rate_without_votes(void **state)
{
	const struct shiftline line = {.serial = 1,
				       .rate_ppb[SHIFTLINE_BENDS] = -50000000};
	struct wallsteer_pace pace = {0};
	struct filetime_order order;

	(void)state;
	for (int64_t s = 1; s < 20; s++) {
		const int64_t ts_ns =
			START_NS + s * (s < 10 ? 1000 : 1100) * NS_PER_MS;

		wallsteer_pace_add(&pace, s < 10 ? 1 : 2, 0, s * NS_PER_SEC,
				   (struct interval){ts_ns, ts_ns}, &line);
		if (s == 9)
			assert_false(wallsteer_take_over(&pace, &line, &order));
	}
	assert_true(wallsteer_take_over(&pace, &line, &order));
	assert_int_equal(order.cruise_ppb, 45000000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_week_stays_within_12_ms_and_needs_few_entries),
		cmocka_unit_test(
			a_reference_is_followed_within_2_ms_by_any_leader),
		cmocka_unit_test(any_oscillator_stays_within_the_bound_to_utc),
		cmocka_unit_test(any_oscillator_follows_the_wall_clocks),
		cmocka_unit_test(a_pause_or_a_step_back_of_utc_is_soon_made_up),
		cmocka_unit_test(a_leader_with_a_wrong_utc_moves_nothing),
		cmocka_unit_test(nor_does_it_when_only_one_other_node_votes),
		cmocka_unit_test(a_new_leader_keeps_the_rate_without_votes),
		cmocka_unit_test(the_word_follows_only_most_counts_forward),
		cmocka_unit_test(clocks_that_were_set_tell_no_rate),
		cmocka_unit_test(booted_clocks_never_step_the_date_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
