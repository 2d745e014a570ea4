/* Steering a simulated host clock: it converges, is stepped by the rule, and
 * its maxerror is true. No real clock is touched. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timex.h>
#include <unistd.h>

#include "common/evidence.h"
#include "common/os/clock.h"
#include "common/prng.h"
#include "common/units.h"
#include "timesyncd/core/sysclock.h"
#include "timesyncd/output/steer.h"

/* Added to the times of struct host, which are too small for a date. */
#define DATE_NS	 EVIDENCE_LEAST_NS
#define BASE_PPB 4800 /* the kernel's rounding */

/* As with "step_threshold = 1s step_limit = 3" in the file, but without the
 * lower threshold of an unsettled clock. */
static const struct sysclock_config usual = {
	.max_slew_ppb = 500000,
	.step_threshold_ns = NS_PER_SEC,
	.step_limit = 3,
	.hurry_ppb = SYSCLOCK_SLEW_FAST_PPB,
};

static const struct aim_wait half_a_minute = { 30 * NS_PER_SEC, "it waits" };

/* A host: raw is true time; the wall clock runs as the kernel was told. */
struct host {
	struct sysclock sysclock;
	struct aim aim;
	struct sysclock_orders orders;
	int64_t raw_ns;
	double wall_ns;
	double rate_ppb;
	double true_ppb; /* cluster against raw */
	double cluster_ns;
	uint64_t wrong_maxerror;
	enum timesync_leap leap;
	int steps;
	int64_t wider_ns; /* added to the aim's bound */
};

static char told[256];

static void tell_nothing(void *ctx, const char *text)
{
	snprintf(told, sizeof(told), "%s", text);
	(*(int *)ctx)++;
}
static int lines;

static void begin(struct host *host, int64_t away_ns)
{
	const struct story story = { .line = tell_nothing, .ctx = &lines };

	lines = 0;
	*host = (struct host){ .raw_ns = 5 * NS_PER_SEC,
			       .wall_ns = 1e15 - (double)away_ns,
			       .cluster_ns = 1e15,
			       .true_ppb = 20000 };
	host->aim.kind = AIM_CLUSTER;
	sysclock_init(&host->sysclock, 0, story, &host->orders);
	host->sysclock.config = usual;
}

static void pass(struct host *host, enum timesync_quality quality,
		 int64_t for_ns)
{
	double truth_ns = host->cluster_ns;

	host->aim.proven = quality == TIMESYNC_SYNCED;
	host->aim.rate_ppb = 20000;
	host->aim.measured_ns = host->raw_ns;
	host->aim.line = (struct timesync_clock){
		.quality = quality,
		.leap = host->leap,
		.asof_ns = host->raw_ns,
		.offset_ns = DATE_NS + (int64_t)truth_ns - host->raw_ns + 3000,
		.bound_ns = 50000 + host->wider_ns,
		.drift_ppb = 20000,
		.growth_ppb = 220000,
		.void_after_ns = INT64_MAX,
	};
	sysclock_follow(&host->sysclock, &host->aim, host->raw_ns,
			DATE_NS + (int64_t)host->wall_ns, 0, &host->orders);
	if (host->orders.set) {
		host->rate_ppb = (double)host->orders.rate_ppb;
		host->wall_ns += (double)host->orders.step_ns;
		host->steps += host->orders.step_ns != 0;
		if (host->orders.synchronised &&
		    llabs((int64_t)(host->wall_ns - truth_ns)) >
			    host->orders.maxerror_us * 1000)
			host->wrong_maxerror++;
	}
	host->raw_ns += for_ns;
	host->wall_ns += (double)for_ns *
			 (1 + (host->rate_ppb + BASE_PPB) / 1e9);
	host->cluster_ns += (double)for_ns * (1 + host->true_ppb / 1e9);
}

static void second(struct host *host, enum timesync_quality quality)
{
	for (int i = 0; i < 4; i++)
		pass(host, quality, NS_PER_SEC / 4);
}

static int64_t away_ns(const struct host *host)
{
	return llabs((int64_t)(host->cluster_ns + 3000 - host->wall_ns));
}

static const char *remedy_of(const struct host *host)
{
	static char text[SYSCLOCK_REMEDY_BYTES];

	return sysclock_remedy(&host->sysclock, &host->aim, text);
}

static void ten_milliseconds_are_slewed_away_in_a_second(void **state)
{
	struct host host;

	(void)state;
	begin(&host, 10 * NS_PER_MS);
	pass(&host, TIMESYNC_SYNCED, NS_PER_SEC / 4);
	assert_true(host.orders.rate_ppb > 25000000);
	assert_true(host.sysclock.hurry);
	second(&host, TIMESYNC_SYNCED);
	assert_true(away_ns(&host) < 100 * NS_PER_US);
	second(&host, TIMESYNC_SYNCED);
	assert_true(away_ns(&host) < SYSCLOCK_NEAR_NS);
	for (int i = 0; i < 60; i++) {
		second(&host, TIMESYNC_SYNCED);
		assert_true(llabs(host.sysclock.rate_ppb) <= 550000);
		assert_false(host.sysclock.hurry);
	}
	pass(&host, TIMESYNC_SYNCED, NS_PER_SEC);
	pass(&host, TIMESYNC_SYNCED, NS_PER_SEC);
	assert_true(host.orders.set && host.orders.synchronised);
	assert_true(away_ns(&host) < 500);
	assert_int_equal(host.wrong_maxerror, 0);
	assert_true(host.orders.maxerror_us >= 490 &&
		    host.orders.maxerror_us < 500);
	/* What is left is cluster time's own rate, less the kernel's. */
	assert_true(llabs(host.orders.rate_ppb - (20000 - BASE_PPB)) < 500);
}

static void no_slew_is_faster_than_five_percent(void **state)
{
	struct host host;

	(void)state;
	begin(&host, 900 * NS_PER_MS);
	for (int i = 0; i < 25; i++) {
		second(&host, TIMESYNC_SYNCED);
		assert_true(llabs(host.sysclock.rate_ppb) <= 50020000);
	}
	assert_true(away_ns(&host) < SYSCLOCK_NEAR_NS);
	assert_int_equal(host.wrong_maxerror, 0);
}

static void a_clock_that_was_set_is_looked_at_at_once(void **state)
{
	struct host host;

	(void)state;
	begin(&host, 0);
	for (int i = 0; i < 30; i++)
		pass(&host, TIMESYNC_SYNCED, NS_PER_SEC);
	host.raw_ns -= NS_PER_SEC;
	host.wall_ns -= 1e9;
	host.cluster_ns -= 1e9;
	pass(&host, TIMESYNC_SYNCED, NS_PER_SEC / 10);
	assert_false(host.orders.set);

	double base_ppb = host.sysclock.base_ppb;

	host.wall_ns -= 9e6; /* near enough to pass for a rate */
	sysclock_was_set(&host.sysclock);
	pass(&host, TIMESYNC_SYNCED, NS_PER_SEC / 4);
	assert_true(host.orders.set && host.sysclock.hurry);
	assert_true(host.sysclock.base_ppb == base_ppb);
}

static void a_late_reading_is_in_the_maxerror(void **state)
{
	const struct aim aim = {
		.kind = AIM_CLUSTER,
		.proven = true,
		.sigma_ns = 20000,
		.line = { .quality = TIMESYNC_SYNCED,
			  .bound_ns = 50000,
			  .void_after_ns = INT64_MAX },
	};
	struct sysclock sysclock;
	struct sysclock_orders orders;

	(void)state;
	sysclock_init(&sysclock, 0, (struct story){ 0 }, &orders);
	sysclock_follow(&sysclock, &aim, 0, 0, 70000, &orders);
	assert_int_equal(orders.maxerror_us, 121);
	assert_int_equal(orders.esterror_us, 21);
}

static void a_clock_that_votes_is_left_alone_and_told_once(void **state)
{
	struct host host;

	(void)state;
	begin(&host, 3600 * NS_PER_SEC);
	host.aim.wait = half_a_minute;
	for (int i = 0; i < 10; i++) {
		pass(&host, TIMESYNC_SYNCED, NS_PER_SEC);
		assert_false(host.orders.synchronised);
		assert_true(llabs(host.orders.rate_ppb) < 30000);
	}
	assert_int_equal(lines, 1);
}

/* Otherwise the two would run away together, and never meet. */
static void a_clock_that_is_too_far_does_not_follow_the_rate(void **state)
{
	struct host host;

	(void)state;
	begin(&host, 10 * NS_PER_SEC);
	host.aim.wait = half_a_minute;
	pass(&host, TIMESYNC_SYNCED, NS_PER_SEC);
	host.aim.rate_ppb = host.aim.line.drift_ppb = -500000;
	sysclock_follow(&host.sysclock, &host.aim, host.raw_ns,
			DATE_NS + (int64_t)host.wall_ns, 0, &host.orders);
	assert_true(host.orders.set);
	assert_int_equal(host.orders.rate_ppb, 0);
}

static void without_a_bound_the_slew_ends_and_the_rate_stays(void **state)
{
	struct host host;

	(void)state;
	begin(&host, SYSCLOCK_FAR_NS - NS_PER_MS / 10);
	pass(&host, TIMESYNC_SYNCED, NS_PER_SEC);
	assert_true(host.orders.rate_ppb > 400000);
	for (int i = 0; i < 30; i++)
		pass(&host, TIMESYNC_SYNCED, NS_PER_SEC);
	host.wall_ns -= 0.99e6;
	pass(&host, TIMESYNC_SYNCED, NS_PER_SEC);
	assert_true(host.orders.rate_ppb > 400000);
	pass(&host, TIMESYNC_UNSYNCED, NS_PER_SEC);
	assert_true(host.orders.set);
	assert_false(host.orders.synchronised);
	assert_true(llabs(host.orders.rate_ppb - (20000 - BASE_PPB)) < 500);
	pass(&host, TIMESYNC_UNSYNCED, NS_PER_SEC);
	assert_false(host.orders.set);
}

static void looks_are_a_second_apart(void **state)
{
	struct host host;

	(void)state;
	begin(&host, NS_PER_MS / 2);
	pass(&host, TIMESYNC_SYNCED, NS_PER_SEC);
	host.raw_ns -= NS_PER_SEC / 2;
	pass(&host, TIMESYNC_SYNCED, NS_PER_SEC);
	assert_false(host.orders.set);
}

static void news_beyond_maxerror_does_not_wait_for_a_look(void **state)
{
	struct host host;

	(void)state;
	begin(&host, 0);
	pass(&host, TIMESYNC_SYNCED, NS_PER_MS);
	host.cluster_ns += 5e6;
	pass(&host, TIMESYNC_SYNCED, NS_PER_MS);
	assert_true(host.orders.set && host.orders.maxerror_us > 5000);
}

static void leaving_takes_the_slew_away(void **state)
{
	struct host host;

	(void)state;
	begin(&host, 100 * NS_PER_MS);
	pass(&host, TIMESYNC_SYNCED, NS_PER_SEC);
	assert_true(host.sysclock.hurry);
	sysclock_leave(&host.sysclock, &host.orders);
	assert_true(host.orders.set && !host.orders.synchronised);
	assert_int_equal(host.orders.rate_ppb, 20000);
	assert_false(host.sysclock.hurry);
}

static void seconds(struct host *host, enum timesync_quality quality, int count)
{
	for (int i = 0; i < count; i++)
		second(host, quality);
}

static void utc_steps_the_clock_once_and_slews_it_later(void **state)
{
	struct host host;

	(void)state;
	begin(&host, -3600 * NS_PER_SEC);
	host.aim.kind = AIM_UTC;
	seconds(&host, TIMESYNC_UNSYNCED, 100);
	assert_int_equal(host.steps, 0);
	seconds(&host, TIMESYNC_SYNCED, 2);
	assert_true(host.steps == 1 && away_ns(&host) < 100 * NS_PER_US);
	seconds(&host, TIMESYNC_SYNCED, 16);
	host.wall_ns += 3e9;
	sysclock_was_set(&host.sysclock);
	pass(&host, TIMESYNC_SYNCED, NS_PER_SEC / 4);
	assert_true(host.orders.set && !host.orders.synchronised);
	seconds(&host, TIMESYNC_SYNCED, 70);
	assert_true(host.steps == 1 && away_ns(&host) < SYSCLOCK_NEAR_NS);
	assert_int_equal(host.wrong_maxerror, 0);
}

static void step_limit_counts_from_each_start(void **state)
{
	struct host host;

	(void)state;
	for (int limit = -1; limit < 4; limit++) {
		begin(&host, 0);
		host.aim.kind = AIM_UTC;
		host.sysclock.config.step_limit = limit;
		host.sysclock.config.step_threshold_ns = 100 * NS_PER_MS;
		for (int i = 0; i < 10; i++) {
			if (i == 5)
				sysclock_restart(&host.sysclock);
			host.cluster_ns += 0.2e9;
			second(&host, TIMESYNC_SYNCED);
		}
		assert_int_equal(host.steps, limit < 0 ? 10 : 2 * limit);
	}
}

static void cluster_time_steps_after_the_vote_and_utc_again(void **state)
{
	struct host host;

	(void)state;
	begin(&host, 20 * NS_PER_SEC);
	host.aim.wait = half_a_minute;
	host.sysclock.config.step_limit = 1;
	seconds(&host, TIMESYNC_HOLDOVER, 25);
	assert_true(host.steps == 0 && host.sysclock.rate_ppb == 0);
	seconds(&host, TIMESYNC_HOLDOVER, 25);
	assert_true(host.steps == 1 && away_ns(&host) < SYSCLOCK_NEAR_NS);
	assert_int_equal(host.sysclock.maxerror_us, SYSCLOCK_UNKNOWN_US);
	host.wall_ns -= 3e9; /* a pause */
	seconds(&host, TIMESYNC_HOLDOVER, 100);
	assert_true(host.steps == 1 && away_ns(&host) < SYSCLOCK_FAR_NS);
	host.wall_ns += 60e9; /* an operator's vote */
	seconds(&host, TIMESYNC_HOLDOVER, 29);
	assert_true(away_ns(&host) > 59 * NS_PER_SEC);
	host.aim.kind = AIM_UTC;
	host.aim.wait.ns = 0;
	second(&host, TIMESYNC_SYNCED);
	assert_int_equal(host.steps, 2);
}

static void both_kinds_of_time_obey_the_limits(void **state)
{
	struct host host;

	(void)state;
	for (enum aim_kind kind = AIM_CLUSTER; kind <= AIM_UTC; kind++) {
		begin(&host, 3600 * NS_PER_SEC);
		host.aim.kind = kind;
		host.sysclock.config.hurry_ppb = 500000;
		host.sysclock.config.max_change_ns = 100 * NS_PER_SEC;
		seconds(&host, TIMESYNC_SYNCED, 60);
		assert_true(host.steps == 1 && away_ns(&host) < NS_PER_MS);
		host.cluster_ns += 90e9;
		seconds(&host, TIMESYNC_SYNCED, 60);
		assert_in_range(host.sysclock.rate_ppb, 500000, 520000);
		host.cluster_ns += 90e9;
		seconds(&host, TIMESYNC_SYNCED, 60);
		assert_in_range(host.sysclock.rate_ppb, 0, 20000);
		assert_int_equal(host.steps, 1);
		assert_non_null(strstr(remedy_of(&host),
				       "max_change"));
	}
}

/* Its steps are used up, and max_change is 100 s. */
static void begin_late(struct host *host, int64_t step_limit)
{
	begin(host, 0);
	host->sysclock.config.max_change_ns = 100 * NS_PER_SEC;
	host->sysclock.config.step_limit = step_limit;
	seconds(host, TIMESYNC_SYNCED, 40);
}

static void max_change_does_not_stop_the_repair_of_an_own_jump(void **state)
{
	struct host host;

	(void)state;
	for (int how = 0; how < 6; how++) {
		const double by_ns = how % 2 ? 3600e9 : -3600e9;

		begin_late(&host, 3);
		host.wall_ns += how < 2 ? by_ns : 0;
		host.cluster_ns += how < 2 ? 0 : by_ns;
		host.aim.breaks += how / 2 == 1;
		if (how / 2 == 2)
			sysclock_was_stopped(&host.sysclock);
		seconds(&host, TIMESYNC_SYNCED, 2);
		assert_true(host.steps == 1 && away_ns(&host) < NS_PER_MS);
		host.cluster_ns += by_ns;
		seconds(&host, TIMESYNC_SYNCED, 20);
		assert_true(host.steps == 1 && host.sysclock.too_far);
	}
}

static void an_own_jump_does_not_let_that_of_a_source_through(void **state)
{
	struct host host;

	(void)state;
	begin_late(&host, 3);
	host.cluster_ns += 3600e9;
	seconds(&host, TIMESYNC_SYNCED, 2);
	host.wall_ns -= 500e9;
	host.aim.breaks++;
	seconds(&host, TIMESYNC_SYNCED, 20);
	assert_true(host.steps == 0 && host.sysclock.too_far);
}

static void an_order_is_obeyed_at_once_in_both_directions(void **state)
{
	static const double by_ns[] = { 20e9, -20e9, 3600e9, -3600e9 };
	struct host host;

	(void)state;
	for (int i = 0; i < 4; i++) {
		begin_late(&host, 3);
		host.cluster_ns += by_ns[i];
		host.aim.orders++;
		pass(&host, TIMESYNC_SYNCED, NS_PER_MS);
		assert_true(host.steps == 1 && away_ns(&host) < NS_PER_MS);
	}
}

static void take_defaults(struct host *host)
{
	host->sysclock.config.steps_forward = true;
	host->sysclock.config.unsettled_ns = SYSCLOCK_RIGHT_NS;
}

static void only_a_clock_that_is_proven_behind_is_stepped_late(void **state)
{
	static const struct {
		double behind_s, bound_s, threshold_s;
		bool paused;
		int steps;
	} cases[] = {
		{ 1.1, 0, 1, false, 1 },   { 99, 0, 1, false, 1 },
		{ 0.9, 0, 1, false, 0 },   { 0.9, 0, 0.01, false, 0 },
		{ 1.4, 0.5, 1, false, 0 }, { 5, 0, 10, false, 0 },
		{ -5, 0, 1, false, 0 },	   { 101, 0, 1, false, 0 },
		{ 0.11, 0, 1, true, 1 },   { 0.09, 0, 1, true, 0 },
		{ 0.5, 0.45, 1, true, 0 }, { -0.5, 0, 1, true, 0 },
	};
	struct host host;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		begin_late(&host, 3);
		take_defaults(&host);
		host.sysclock.config.step_threshold_ns =
			(int64_t)(cases[i].threshold_s * 1e9);
		host.wider_ns = (int64_t)(cases[i].bound_s * 1e9);
		host.cluster_ns += cases[i].behind_s * 1e9;
		if (cases[i].paused)
			sysclock_was_stopped(&host.sysclock);
		seconds(&host, TIMESYNC_SYNCED, 2);
		assert_int_equal(host.steps, cases[i].steps);
		assert_int_equal(host.wrong_maxerror, 0);
	}
}

static void the_low_threshold_ends_when_the_clock_is_right(void **state)
{
	struct host host;

	(void)state;
	for (int64_t off_ms = -500; off_ms <= 500; off_ms += 1000) {
		begin(&host, off_ms * NS_PER_MS);
		take_defaults(&host);
		seconds(&host, TIMESYNC_SYNCED, 2);
		assert_true(host.steps == 1 && away_ns(&host) < NS_PER_MS);
		host.cluster_ns += 0.5e9;
		seconds(&host, TIMESYNC_SYNCED, 20);
		assert_true(host.steps == 1 && away_ns(&host) < NS_PER_MS);
	}
}

static void no_early_step_goes_to_a_time_that_is_in_doubt(void **state)
{
	struct host host;

	(void)state;
	for (int64_t off_ms = 500; off_ms <= 5000; off_ms *= 10) {
		begin(&host, off_ms * NS_PER_MS);
		take_defaults(&host);
		host.aim.wait = half_a_minute;
		seconds(&host, TIMESYNC_SYNCED, 25);
		assert_int_equal(host.steps, 0);
	}
}

static double promised_s(const char *text)
{
	const char *at = strstr(text, "right within ");
	char *unit;

	assert_non_null(at);
	const double count = strtod(at + strlen("right within "), &unit);

	return count * (unit[1] == 's' ? 1 : unit[1] == 'm' ? 60 : 3600);
}

static void after_a_pause_of_a_minute_the_slew_is_announced(void **state)
{
	struct host host;

	(void)state;
	begin_late(&host, 3);
	host.aim.wait = half_a_minute;
	host.cluster_ns += 60e9;
	second(&host, TIMESYNC_SYNCED);
	assert_non_null(strstr(told, "then slewed, and right within 21 min"));
	seconds(&host, TIMESYNC_SYNCED, 60);
	assert_non_null(strstr(told, "it is slewed, and right within 21 min"));
	assert_non_null(strstr(remedy_of(&host), "within 20 min"));
	assert_int_equal(lines, 2);
}

/* Each text holds, and is not far too careful. */
static void the_stated_time_is_kept(void **state)
{
	struct prng prng;
	struct host host;

	(void)state;
	prng_seed(&prng, 1);
	for (int round = 0; round < 200; round++) {
		const double by_ns = 1.5e9 + (double)prng_below(&prng, 90) * 1e9;
		double earliest_s = 1e9, latest_s = 0;
		int gone_s = 0;

		begin_late(&host, 3);
		host.aim.wait = half_a_minute;
		host.aim.wait.ns = (int64_t)prng_below(&prng, 3) * 20 * NS_PER_SEC;
		host.sysclock.config.hurry_ppb >>= prng_below(&prng, 4);
		if (prng_below(&prng, 3) == 0)
			host.sysclock.config.step_limit = -1;
		if (prng_below(&prng, 3) == 0)
			host.sysclock.config.step_threshold_ns *= 50;
		if (prng_below(&prng, 3) == 0)
			take_defaults(&host);
		host.cluster_ns += round % 2 ? by_ns : -by_ns;
		for (; away_ns(&host) > NS_PER_MS; gone_s++) {
			second(&host, TIMESYNC_SYNCED);
			if (!host.sysclock.wrong)
				continue;
			const double end_s = gone_s + promised_s(remedy_of(&host));

			earliest_s = end_s < earliest_s ? end_s : earliest_s;
			latest_s = end_s > latest_s ? end_s : latest_s;
		}
		assert_true(gone_s <= earliest_s + 1);
		assert_true(latest_s <= 1.5 * gone_s + 10);
	}
}

static void a_step_limit_of_0_slews_a_repair(void **state)
{
	struct host host;

	(void)state;
	begin_late(&host, 0);
	host.wall_ns += 250e9;
	seconds(&host, TIMESYNC_SYNCED, 5100);
	assert_true(host.steps == 0 && away_ns(&host) < NS_PER_MS);
}

static void a_time_without_a_date_is_not_followed_after_a_vote(void **state)
{
	struct host host;

	(void)state;
	begin(&host, 0);
	host.cluster_ns = -1e15;
	seconds(&host, TIMESYNC_SYNCED, 120);
	assert_int_equal(host.steps, 0);
	assert_non_null(strstr(remedy_of(&host),
			       "before this release"));
}

/* Cluster time moves by 1/24 s each second, from 13 s before midnight on. The
 * announcement ends a second before the kernel's midnight. */
static void play_leap(enum timesync_leap leap, double step_ns, bool withdrawn)
{
	struct host host;

	begin(&host, 0);
	host.cluster_ns = host.wall_ns = 12 * 86400e9 - 100e9;
	host.aim.kind = AIM_UTC;
	for (int s = -100; s < 60; s++) {
		host.leap = s < (withdrawn ? -30 : -1) ? leap :
							 TIMESYNC_LEAP_NONE;
		if (!withdrawn && s >= -13 && s < 11)
			host.cluster_ns += step_ns / 24;
		if (s == 0 && host.orders.leap == leap)
			host.wall_ns += step_ns;
		pass(&host, TIMESYNC_SYNCED, NS_PER_SEC);
		assert_true(host.orders.synchronised);
		assert_true(llabs(host.orders.rate_ppb) < 200000);
		if (s < -30 || s > 31)
			assert_int_equal(host.orders.leap, host.leap);
	}
	assert_true(host.steps == 0 && away_ns(&host) < SYSCLOCK_NEAR_NS);
}

static void the_kernel_makes_a_leap_second_and_no_slew_does(void **state)
{
	(void)state;
	play_leap(TIMESYNC_LEAP_INSERT, -1e9, false);
	play_leap(TIMESYNC_LEAP_DELETE, 1e9, false);
	play_leap(TIMESYNC_LEAP_INSERT, -1e9, true);
}

/* Otherwise the kernel would leap again at the next midnight. */
static void a_leap_second_ends_without_a_bound_too(void **state)
{
	struct host host;

	(void)state;
	begin(&host, 0);
	host.cluster_ns = host.wall_ns = 12 * 86400e9 - 100e9;
	host.aim.kind = AIM_UTC;
	host.leap = TIMESYNC_LEAP_INSERT;
	pass(&host, TIMESYNC_SYNCED, NS_PER_SEC);
	pass(&host, TIMESYNC_UNSYNCED, 200 * NS_PER_SEC);
	assert_int_equal(host.orders.leap, TIMESYNC_LEAP_INSERT);
	pass(&host, TIMESYNC_UNSYNCED, NS_PER_SEC);
	assert_true(host.orders.set && host.orders.leap == TIMESYNC_LEAP_NONE);
}

static void rates_are_what_the_kernel_understands(void **state)
{
	int64_t tick, freq;

	(void)state;
	for (int64_t ppb = -SYSCLOCK_RATE_MAX_PPB; ppb <= SYSCLOCK_RATE_MAX_PPB;
	     ppb += 12345) {
		sysclock_kernel_rate(ppb, &tick, &freq);
		assert_true(llabs(freq) <= 500 << 16);
		assert_true(tick >= 9000 && tick <= 11000);
		assert_true(llabs(sysclock_rate_ppb(tick, freq) - ppb) <= 1);
	}
	sysclock_kernel_rate(100000, &tick, &freq);
	assert_int_equal(tick, 10000);
	assert_int_equal(freq, 100 << 16);
}

/* -- the call -------------------------------------------------------------- */

static struct timex last, kept, stepped;
static unsigned int all_modes;
static int refusal;
static int calls;
static long adjtime_us;

static int pretend(struct timex *kernel)
{
	calls++;
	if (refusal != 0 && kernel->modes != 0) {
		errno = refusal;
		return -1;
	}
	all_modes |= kernel->modes;
	if (kernel->modes & ADJ_FREQUENCY) {
		last = *kernel;
		kept.freq = kernel->freq;
		kept.tick = kernel->tick;
	}
	if (kernel->modes & ADJ_STATUS)
		kept.status = kernel->status;
	if (kernel->modes == ADJ_OFFSET_SINGLESHOT)
		adjtime_us = kernel->offset;
	else if ((kernel->modes & ADJ_OFFSET) && (kept.status & STA_PLL))
		kept.offset = kernel->offset;
	if (kernel->modes & ADJ_SETOFFSET)
		stepped = *kernel;
	*kernel = kept;
	return 0;
}

static void begin_steer(struct steer *steer, long tick)
{
	refusal = 0;
	all_modes = 0;
	kept = (struct timex){ .tick = tick, .freq = 64 << 16 };
	steer_init(steer, &(struct aim){ 0 }, (struct story){ 0 }, pretend);
	assert_true(steer->on);
}

static struct aim aim_ahead(enum aim_kind kind, int64_t by_ns)
{
	const int64_t raw_ns = clock_raw_ns();
	const struct timesync_clock line = {
		.quality = TIMESYNC_SYNCED,
		.asof_ns = raw_ns,
		.offset_ns = clock_wall_ns() + by_ns - clock_raw_ns(),
		.bound_ns = 50000,
		.void_after_ns = INT64_MAX,
	};

	return (struct aim){ .kind = kind, .line = line, .proven = true };
}

static const char *fault_of(struct steer *steer, const struct aim *aim)
{
	DistributedFs__TimesyncStatus status =
		DISTRIBUTED_FS__TIMESYNC_STATUS__INIT;

	steer_status(steer, aim, false, &status);
	assert_true(status.steers);
	return status.steer_fault;
}

static void before_the_vote_the_kernel_is_told_no_time(void **state)
{
	struct aim aim = aim_ahead(AIM_CLUSTER, 3600 * NS_PER_SEC);
	struct steer steer;

	(void)state;
	aim.wait = half_a_minute;
	begin_steer(&steer, 10000);
	assert_int_equal(last.freq, 64 << 16); /* as it was */
	steer_follow(&steer, &usual, &aim);
	assert_false(all_modes & ADJ_SETOFFSET);
	assert_int_equal(last.maxerror, SYSCLOCK_UNKNOWN_US);
	assert_non_null(strstr(fault_of(&steer, &aim), "behind; it waits"));
}

static void a_fast_slew_of_a_killed_daemon_ends_at_the_start(void **state)
{
	struct steer steer;

	(void)state;
	begin_steer(&steer, 10500);
	assert_true(kept.tick == 10000 && kept.freq == 0);
	steer_init(&steer,
		   &(struct aim){ .has_learnt = true, .learnt_ppb = -70000000 },
		   (struct story){ 0 }, pretend);
	assert_int_equal(kept.tick, 9300);
}

static void the_offsets_of_an_earlier_daemon_end_at_the_start(void **state)
{
	struct steer steer;

	(void)state;
	begin_steer(&steer, 10000);
	kept.offset = adjtime_us = 300000;
	steer_init(&steer, &(struct aim){ 0 }, (struct story){ 0 }, pretend);
	assert_true(kept.offset == 0 && adjtime_us == 0);
	assert_int_equal(kept.status, STA_UNSYNC);
}

static void a_step_back_has_a_positive_fraction(void **state)
{
	struct aim aim = aim_ahead(AIM_UTC, -3600500 * NS_PER_MS);
	struct steer steer;

	(void)state;
	aim.line.leap = TIMESYNC_LEAP_INSERT;
	begin_steer(&steer, 10000);
	steer_follow(&steer, &usual, &aim);
	assert_true(labs(stepped.time.tv_sec + 3601) < 60);
	assert_in_range(stepped.time.tv_usec, 0, 999999);
	assert_int_equal(kept.status, STA_UNSYNC | STA_INS);
}

static void another_daemon_is_reported_until_it_is_quiet(void **state)
{
	struct aim aim = aim_ahead(AIM_CLUSTER, 3600 * NS_PER_SEC);
	struct steer steer;

	(void)state;
	aim.wait = half_a_minute;
	for (int change = 0; change < 4; change++) {
		begin_steer(&steer, 10000);
		steer_follow(&steer, &usual, &aim);
		kept.freq += change == 1;
		kept.tick += change == 2;
		kept.status |= change == 3 ? STA_PLL : STA_NANO;
		steer_was_set(&steer);
		steer_follow(&steer, &usual, &aim);
		assert_int_equal(
			strstr(fault_of(&steer, &aim), "another") != NULL,
			change > 0);
		assert_non_null(strstr(fault_of(&steer, &aim), "s behind"));
		steer.rival.until_ns = clock_raw_ns();
		assert_null(strstr(fault_of(&steer, &aim), "another"));
	}
}

static void steps_that_the_cluster_follows_are_no_rival(void **state)
{
	struct aim aim = aim_ahead(AIM_CLUSTER, 3600 * NS_PER_SEC);
	struct steer steer;
	struct stamps now;

	(void)state;
	aim.wait = half_a_minute;
	begin_steer(&steer, 10000);
	for (int steps = 1; steps <= 3; steps++) {
		for (int i = 0; i < steps; i++) {
			stamps_read(&now);
			now.raw_ns += i;
			steer_note_step(&steer, &aim, &now, -NS_PER_SEC);
			assert_int_equal(
				rival_is_active(&steer.rival, now.raw_ns),
				i > 0);
		}
		aim.orders++;
		steer_follow(&steer, &usual, &aim);
		assert_null(strstr(fault_of(&steer, &aim), "another"));
	}
	rival_steered(&steer.rival, now.raw_ns);
	aim.orders++;
	steer_follow(&steer, &usual, &aim);
	assert_non_null(strstr(fault_of(&steer, &aim), "another"));
}

static struct leaplist list_of(const char *text)
{
	char path[] = "/tmp/leaplist-XXXXXX";
	const int fd = mkstemp(path);
	struct leaplist list = { 0 };

	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	close(fd);
	assert_true(leaplist_load(path, &list));
	unlink(path);
	return list;
}

#define LIST "#@\t3991593600\n3644697600 36\n3692217600 37 # 2017\n"

static void an_old_list_does_not_undo_a_leap_second_of_the_kernel(void **state)
{
	const struct leaplist whole = list_of(LIST "#h\t0\n");
	const struct leaplist cut = list_of(LIST), none = { 0 };
	const int64_t leap_s = 1483228800, expiry_s = 1782604800;

	(void)state;
	assert_int_equal(leaplist_for_kernel(&whole, leap_s - 1, 0), 36);
	assert_int_equal(leaplist_for_kernel(&whole, leap_s, 36), 37);
	assert_int_equal(leaplist_for_kernel(&whole, expiry_s - 1, 38), 37);
	assert_int_equal(leaplist_for_kernel(&whole, expiry_s, 38), 38);
	assert_int_equal(leaplist_for_kernel(&whole, expiry_s, 0), 37);
	assert_int_equal(leaplist_for_kernel(&cut, leap_s, 38), 38);
	assert_int_equal(leaplist_for_kernel(&none, leap_s, 0), 0);
}

static void without_the_privilege_it_goes_on_without(void **state)
{
	const struct aim aim = aim_ahead(AIM_UTC, 0);
	struct steer steer;

	(void)state;
	refusal = EPERM;
	steer_init(&steer, &(struct aim){ 0 }, (struct story){ 0 }, pretend);
	assert_false(steer.on);
	calls = 0;
	steer_follow(&steer, &usual, &aim);
	assert_int_equal(calls, 0);
	assert_string_equal(fault_of(&steer, &aim), "CAP_SYS_TIME is missing");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			ten_milliseconds_are_slewed_away_in_a_second),
		cmocka_unit_test(no_slew_is_faster_than_five_percent),
		cmocka_unit_test(a_clock_that_was_set_is_looked_at_at_once),
		cmocka_unit_test(a_late_reading_is_in_the_maxerror),
		cmocka_unit_test(
			a_clock_that_votes_is_left_alone_and_told_once),
		cmocka_unit_test(
			without_a_bound_the_slew_ends_and_the_rate_stays),
		cmocka_unit_test(
			a_clock_that_is_too_far_does_not_follow_the_rate),
		cmocka_unit_test(looks_are_a_second_apart),
		cmocka_unit_test(news_beyond_maxerror_does_not_wait_for_a_look),
		cmocka_unit_test(leaving_takes_the_slew_away),
		cmocka_unit_test(rates_are_what_the_kernel_understands),
		cmocka_unit_test(utc_steps_the_clock_once_and_slews_it_later),
		cmocka_unit_test(step_limit_counts_from_each_start),
		cmocka_unit_test(
			cluster_time_steps_after_the_vote_and_utc_again),
		cmocka_unit_test(
			the_kernel_makes_a_leap_second_and_no_slew_does),
		cmocka_unit_test(a_leap_second_ends_without_a_bound_too),
		cmocka_unit_test(before_the_vote_the_kernel_is_told_no_time),
		cmocka_unit_test(
			a_fast_slew_of_a_killed_daemon_ends_at_the_start),
		cmocka_unit_test(
			max_change_does_not_stop_the_repair_of_an_own_jump),
		cmocka_unit_test(
			an_own_jump_does_not_let_that_of_a_source_through),
		cmocka_unit_test(an_order_is_obeyed_at_once_in_both_directions),
		cmocka_unit_test(
			after_a_pause_of_a_minute_the_slew_is_announced),
		cmocka_unit_test(only_a_clock_that_is_proven_behind_is_stepped_late),
		cmocka_unit_test(the_low_threshold_ends_when_the_clock_is_right),
		cmocka_unit_test(no_early_step_goes_to_a_time_that_is_in_doubt),
		cmocka_unit_test(the_stated_time_is_kept),
		cmocka_unit_test(a_step_limit_of_0_slews_a_repair),
		cmocka_unit_test(both_kinds_of_time_obey_the_limits),
		cmocka_unit_test(
			the_offsets_of_an_earlier_daemon_end_at_the_start),
		cmocka_unit_test(
			a_time_without_a_date_is_not_followed_after_a_vote),
		cmocka_unit_test(a_step_back_has_a_positive_fraction),
		cmocka_unit_test(steps_that_the_cluster_follows_are_no_rival),
		cmocka_unit_test(another_daemon_is_reported_until_it_is_quiet),
		cmocka_unit_test(
			an_old_list_does_not_undo_a_leap_second_of_the_kernel),
		cmocka_unit_test(without_the_privilege_it_goes_on_without),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
