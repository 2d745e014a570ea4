/* Pauses are told from all that looks alike. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/pause.h"

#define KHZ	3'000'000
#define LOOK_NS (20 * NS_PER_MS)
#define HOUR_NS (3600 * NS_PER_SEC)

static struct pause_watch watch;
static struct pause_reading now;
static uint32_t khz; /* the counter's true rate */

static void count(int64_t ns)
{
	now.cycles += (uint64_t)(ns / NS_PER_MS) * khz;
}

static void run(int64_t ns)
{
	count(ns);
	now.raw_ns += ns;
}

/* Returns the pause that this look finds. */
static int64_t look(void)
{
	const int64_t before_ns = watch.paused_ns;

	pause_watch_look(&watch, &now,
			 pause_watch_fits(&watch, &now) ? watch.khz : khz);
	return watch.paused_ns - before_ns;
}

/* The counter of CPU 1 is a second ahead. */
static void move_to(int cpu)
{
	run(LOOK_NS);
	count((cpu - now.cpu) * NS_PER_SEC);
	now.cpu = cpu;
}

static int begin(void **state)
{
	(void)state;
	khz = KHZ;
	now = (struct pause_reading){.cycles = UINT64_MAX - 1000,
				     .raw_ns = HOUR_NS};
	pause_watch_init(&watch, &now, khz);
	return 0;
}

static void only_a_gap_over_100_ms_is_a_pause(void **state)
{
	(void)state;
	for (int i = 0; i < 10; i++) {
		run(LOOK_NS);
		count(99 * NS_PER_MS);
		assert_int_equal(look(), 0);
	}
	run(LOOK_NS);
	count(102 * NS_PER_MS);
	assert_int_equal(look(), 102 * NS_PER_MS);
	run(LOOK_NS);
	assert_int_equal(look(), 0);
}

static void another_rate_is_no_pause(void **state)
{
	static const uint32_t rates[] = {KHZ * 2, KHZ / 2, KHZ, KHZ / 10 * 11};

	(void)state;
	for (size_t i = 0; i < sizeof(rates) / sizeof(rates[0]); i++) {
		run(NS_PER_SEC);
		khz = rates[i];
		run(10 * NS_PER_SEC);
		assert_int_equal(look(), 0);
		count(NS_PER_SEC);
		assert_int_equal(look(), NS_PER_SEC);
	}
}

static void an_inexact_rate_is_no_pause_after_a_long_rest(void **state)
{
	(void)state;
	khz += KHZ / 200;
	run(1000 * HOUR_NS);
	assert_int_equal(look(), 0);
}

static void a_counter_may_do_anything_in_a_suspend(void **state)
{
	(void)state;
	count(HOUR_NS);
	now.suspended_ns += HOUR_NS;
	assert_int_equal(look(), 0);
	now.cycles = 0;
	now.cpu = 1;
	now.suspended_ns += HOUR_NS;
	assert_int_equal(look(), 0);
	now.cpu = 0;
	count(NS_PER_SEC);
	assert_int_equal(look(), NS_PER_SEC);
}

static void a_counter_that_restarts_still_shows_pauses(void **state)
{
	(void)state;
	count(-HOUR_NS);
	assert_int_equal(look(), 0);
	now.cpu = 1;
	count(NS_PER_SEC);
	assert_int_equal(look(), NS_PER_SEC);
}

static void counters_that_differ_cause_one_false_alarm(void **state)
{
	(void)state;
	move_to(1);
	assert_int_equal(look(), NS_PER_SEC);
	for (int i = 0; i < 100'000; i++) {
		move_to(i % 2);
		assert_int_equal(look(), 0);
	}
	count(200 * NS_PER_MS);
	assert_int_equal(look(), 200 * NS_PER_MS);
	move_to(0);
	assert_int_equal(look(), 0);
	const struct pause_mark mark = pause_watch_mark(&watch);

	move_to(1);
	assert_false(pause_shows(&mark, now.cycles, now.raw_ns));
}

static void a_difference_that_shows_once_is_forgotten(void **state)
{
	(void)state;
	now.cpu = 1;
	count(-HOUR_NS);
	assert_int_equal(look(), 0);
	run(HOUR_NS);
	assert_int_equal(look(), 0);
	now.cpu = 0;
	count(NS_PER_SEC);
	assert_int_equal(look(), NS_PER_SEC);
}

static void a_wild_counter_overflows_nothing(void **state)
{
	(void)state;
	for (int i = 0; i < 100'000; i++) {
		now.cycles += INT64_MAX;
		assert_in_range(look(), 0, PAUSE_GAP_MAX_NS);
	}
	assert_in_range(watch.paused_ns, PAUSE_GAP_MAX_NS, INT64_MAX / 2);
}

static void a_mark_shows_a_pause_to_a_process_that_starts_later(void **state)
{
	const struct pause_mark mark = pause_watch_mark(&watch);

	(void)state;
	run(NS_PER_SEC);
	pause_watch_init(&watch, &now, khz);
	assert_false(pause_watch_since(&watch, &mark));
	count(130 * NS_PER_MS);
	pause_watch_init(&watch, &now, khz);
	assert_true(pause_watch_since(&watch, &mark));
	assert_false(pause_watch_since(&watch, &(struct pause_mark){}));
}

static void a_mark_shows_a_pause_to_a_process_that_has_rested(void **state)
{
	struct pause_watch writer;

	(void)state;
	run(HOUR_NS);
	pause_watch_init(&writer, &now, khz);
	const struct pause_mark mark = pause_watch_mark(&writer);

	count(NS_PER_SEC);
	assert_int_equal(look(), 0);
	assert_true(pause_watch_since(&watch, &mark));
}

static void own_readings_overrule_the_mark_of_another_cpu(void **state)
{
	(void)state;
	run(LOOK_NS);
	assert_int_equal(look(), 0);
	struct pause_mark mark = pause_watch_mark(&watch);

	mark.cycles -= (uint64_t)KHZ * 1000;
	assert_false(pause_watch_since(&watch, &mark));
	count(NS_PER_SEC);
	assert_int_equal(look(), NS_PER_SEC);
	assert_true(pause_watch_since(&watch, &mark));
}

static void a_clock_that_does_not_follow_gives_no_rate(void **state)
{
	const struct pause_reading first = now;

	(void)state;
	count(NS_PER_MS);
	assert_int_equal(pause_rate_khz(&first, &now), 0);
	now.raw_ns += NS_PER_US;
	assert_int_equal(pause_rate_khz(&first, &now), 0);
	now.raw_ns = first.raw_ns + NS_PER_SEC;
	assert_int_equal(pause_rate_khz(&first, &now), 0);
	now.raw_ns = first.raw_ns + NS_PER_MS;
	assert_int_equal(pause_rate_khz(&first, &now), KHZ);
	now.cpu = 1;
	assert_int_equal(pause_rate_khz(&first, &now), 0);
}

#define TEST(name) cmocka_unit_test_setup(name, begin)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(only_a_gap_over_100_ms_is_a_pause),
		TEST(another_rate_is_no_pause),
		TEST(an_inexact_rate_is_no_pause_after_a_long_rest),
		TEST(a_counter_may_do_anything_in_a_suspend),
		TEST(a_counter_that_restarts_still_shows_pauses),
		TEST(counters_that_differ_cause_one_false_alarm),
		TEST(a_difference_that_shows_once_is_forgotten),
		TEST(a_wild_counter_overflows_nothing),
		TEST(a_mark_shows_a_pause_to_a_process_that_starts_later),
		TEST(a_mark_shows_a_pause_to_a_process_that_has_rested),
		TEST(own_readings_overrule_the_mark_of_another_cpu),
		TEST(a_clock_that_does_not_follow_gives_no_rate),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
