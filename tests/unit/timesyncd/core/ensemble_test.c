/* Four simulated servers, an oscillator, and what can go wrong with them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <math.h>
#include <string.h>

#include "common/prng.h"
#include "common/units.h"
#include "timesyncd/core/ensemble.h"

#define SERVERS 4
#define ROUND_S 256
#define US	1000.0
#define MS	1000000.0

static struct world {
	struct prng prng;
	struct ensemble_member members[SERVERS];
	double ahead_ns[SERVERS];
	double there_ns, back_ns, queue_ns;
	double offset_ns, drift_ppb, wander_ppb;
	double restless_ns; /* the last server's step in each round */
	bool suspect;
	int64_t now_ns;
} w;

static double uniform(void)
{
	return (double)(prng_below(&w.prng, 1000000) + 1) / 1e6;
}

/* Its variance is 1. */
static double noise(void)
{
	return (uniform() - 0.5) * sqrt(12);
}

static void ask(uint32_t server)
{
	double there_ns = w.there_ns - w.queue_ns * log(uniform());
	double back_ns = w.back_ns - w.queue_ns * log(uniform());
	struct exchange_sample sample = {
		.middle_ns = w.now_ns,
		.offset_ns = llround(w.offset_ns + w.ahead_ns[server] +
				     (there_ns - back_ns) / 2),
		.delay_ns = llround(there_ns + back_ns),
	};

	ensemble_add(&w.members[server], &sample, w.suspect);
}

static void run(uint32_t rounds)
{
	struct ensemble_member *members[SERVERS];

	for (uint32_t i = 0; i < rounds; i++) {
		double step_ppb = w.wander_ppb * sqrt(ROUND_S) * noise();

		w.now_ns += ROUND_S * NS_PER_SEC;
		w.offset_ns += (w.drift_ppb + step_ppb / 2) * ROUND_S;
		w.drift_ppb += step_ppb;
		w.ahead_ns[SERVERS - 1] += w.restless_ns * noise();
		for (uint32_t server = 0; server < SERVERS; server++)
			ask(server);
	}
	for (uint32_t server = 0; server < SERVERS; server++)
		members[server] = &w.members[server];
	ensemble_fit(members, SERVERS, w.drift_ppb + 10000, 50000);
}

static void begin(double queue_ns, double drift_ppb, double wander_ppb)
{
	w = (struct world){.there_ns = 10 * MS,
			   .back_ns = 10 * MS,
			   .queue_ns = queue_ns,
			   .drift_ppb = drift_ppb,
			   .wander_ppb = wander_ppb};
	prng_seed(&w.prng, 1);
	run(ENSEMBLE_POINTS + 6);
}

static void expect_within(double offset_ns, double drift_ppb)
{
	for (uint32_t i = 0; i < SERVERS; i++) {
		double error_ns =
			(double)ensemble_offset_at(&w.members[i], w.now_ns) -
			w.offset_ns - w.ahead_ns[i];

		assert_in_range(llround(fabs(error_ns)), 0, llround(offset_ns));
	}
	assert_in_range(llround(fabs(w.members[0].drift_ppb - w.drift_ppb)), 0,
			llround(drift_ppb));
}

/* A least-squares line through one server's points is 18 ms off at its end. */
static void long_queues_leave_a_small_error(void **state)
{
	(void)state;
	begin(100 * MS, 20000, 1);
	expect_within(6 * MS, 500);
}

static void any_rate_is_measured_on_any_path(void **state)
{
	(void)state;
	begin(MS, 1e8, 1);
	expect_within(200 * US, 100);
	begin(0, -1e8, 0);
	expect_within(US, 2);
}

static void the_wander_is_learnt(void **state)
{
	(void)state;
	begin(MS, 0, 100);
	assert_in_range(llround(w.members[0].wander_ppb), 50, 200);
	begin(MS, 0, 1);
	assert_true(w.members[0].wander_ppb < 3);
}

/* A few points of one server would fit a restless server about as well. */
static void one_server_is_not_blamed_for_our_wander(void **state)
{
	struct ensemble_member *lone = &w.members[0];
	uint32_t learnt = 0;

	(void)state;
	begin(MS, 0, 100);
	for (int i = 0; i < 40; i++) {
		memset(w.members, 0, sizeof(w.members));
		run(16);
		ensemble_fit(&lone, 1, w.drift_ppb, 50000);
		learnt += lone->wander_ppb > 30;
	}
	assert_in_range(learnt, 18, 40);
}

static void a_server_that_steps_or_wanders_moves_no_other(void **state)
{
	(void)state;
	begin(100 * US, 0, 1);
	w.ahead_ns[0] = 20 * MS;
	run(3);
	expect_within(150 * US, 60);
	w.restless_ns = 200 * US;
	run(ENSEMBLE_POINTS);
	expect_within(300 * US, 150);
	assert_true(w.members[0].wander_ppb < 5);
}

static void a_new_rate_is_followed(void **state)
{
	(void)state;
	begin(100 * US, 0, 1);
	w.drift_ppb += 20000;
	run(1);
	assert_true(ensemble_memory_s(&w.members[0]) < 64);
	run(1);
	expect_within(300 * US, 2000);
}

static void a_new_route_is_followed(void **state)
{
	(void)state;
	for (int way_ms = 5; way_ms <= 15; way_ms += 10) {
		begin(100 * US, 0, 10);
		w.there_ns = w.back_ns = way_ms * MS;
		run(20);
		expect_within(150 * US, 500);
	}
}

static void a_detour_one_way_moves_nothing(void **state)
{
	static const double detours_ns[][2] = {
		{10 * MS, 0}, {0, 600 * US}, {MS, 4 * MS}};

	(void)state;
	for (size_t i = 0; i < sizeof(detours_ns) / sizeof(*detours_ns); i++) {
		begin(100 * US, 0, 3);
		w.there_ns += detours_ns[i][0];
		w.back_ns += detours_ns[i][1];
		run(4);
		expect_within(150 * US, 300);
		run(40);
		expect_within(150 * US, 300);
		w.there_ns = w.back_ns = 10 * MS;
		run(4);
		expect_within(100 * US, 300);
	}
}

static void a_detour_outlasts_the_stored_points_until_it_is_normal(void **state)
{
	(void)state;
	begin(100 * US, 0, 3);
	assert_false(ensemble_has_detour(&w.members[0]));
	w.there_ns += 10 * MS;
	run(ENSEMBLE_DETOUR_NS / NS_PER_SEC / ROUND_S - 1);
	assert_true(ensemble_has_detour(&w.members[0]));
	expect_within(150 * US, 300);
	run(20);
	assert_false(ensemble_has_detour(&w.members[0]));
	w.offset_ns += 5 * MS;
	expect_within(150 * US, 300);
}

/* Each route is longer both ways, so its bias cannot be guessed. */
static void a_second_detour_moves_nothing_either(void **state)
{
	(void)state;
	begin(100 * US, 0, 3);
	for (int i = 0; i < 2; i++) {
		w.there_ns += 20 * MS;
		w.back_ns += 5 * MS;
		run(120);
		expect_within(300 * US, 300);
	}
}

static void withheld_points_do_not_displace_the_shortest_route(void **state)
{
	(void)state;
	begin(100 * US, 0, 0);
	w.there_ns += 200 * MS;
	w.suspect = true;
	run(2 * ENSEMBLE_POINTS);
	w.suspect = false;
	run(10);
	expect_within(500 * US, 200);
}

static void one_short_round_trip_is_no_route(void **state)
{
	(void)state;
	begin(10 * US, 0, 1);
	w.there_ns -= 2 * MS;
	run(1);
	w.there_ns += 2 * MS;
	run(10);
	assert_false(ensemble_has_detour(&w.members[0]));
	expect_within(20 * US, 100);
}

static void wander_during_a_change_of_route_leaves_no_bias(void **state)
{
	(void)state;
	begin(100 * US, 0, 300);
	w.there_ns += 20 * MS;
	run(20);
	expect_within(200 * US, 10000);
}

static void a_step_on_a_detour_is_followed(void **state)
{
	(void)state;
	begin(100 * US, 0, 1);
	w.there_ns += 4 * MS;
	run(10);
	w.ahead_ns[0] = 20 * MS;
	run(5);
	expect_within(150 * US, 100);
}

/* This clock wanders by 4 ms in three rounds, and by 80 ms in all. */
static void a_clock_is_followed_through_sudden_long_queues(void **state)
{
	(void)state;
	begin(US, 0, 300);
	w.queue_ns = MS;
	for (int i = 0; i < 4; i++) {
		run(6);
		expect_within(8 * MS, 20000);
	}
}

static void delayed_packets_move_nothing(void **state)
{
	(void)state;
	begin(100 * US, 0, 1);
	/* A full member would store only the last of them. */
	memset(w.members, 0, sizeof(w.members));
	run(40);
	w.there_ns += 200 * MS;
	w.suspect = true;
	run(10);
	expect_within(500 * US, 200);
	/* With a constant round trip, this looks like a new rate. */
	for (int i = 1; i <= 10; i++) {
		w.there_ns -= i * 50 * US;
		w.back_ns += i * 50 * US;
		run(1);
	}
	expect_within(MS, 200);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(long_queues_leave_a_small_error),
		cmocka_unit_test(any_rate_is_measured_on_any_path),
		cmocka_unit_test(the_wander_is_learnt),
		cmocka_unit_test(one_server_is_not_blamed_for_our_wander),
		cmocka_unit_test(a_server_that_steps_or_wanders_moves_no_other),
		cmocka_unit_test(a_new_rate_is_followed),
		cmocka_unit_test(a_new_route_is_followed),
		cmocka_unit_test(a_detour_one_way_moves_nothing),
		cmocka_unit_test(
			a_detour_outlasts_the_stored_points_until_it_is_normal),
		cmocka_unit_test(a_second_detour_moves_nothing_either),
		cmocka_unit_test(one_short_round_trip_is_no_route),
		cmocka_unit_test(
			withheld_points_do_not_displace_the_shortest_route),
		cmocka_unit_test(
			wander_during_a_change_of_route_leaves_no_bias),
		cmocka_unit_test(a_step_on_a_detour_is_followed),
		cmocka_unit_test(
			a_clock_is_followed_through_sudden_long_queues),
		cmocka_unit_test(delayed_packets_move_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
