/* Suspends and pauses are told from all that looks alike. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <sys/prctl.h>
#include <sys/wait.h>

#include "common/os/clock.h"
#include "common/os/tsc.h"
#include "tests/unit/common/suspended.h"

static void a_machine_that_was_awake_has_not_slept(void **state)
{
	int64_t slept_ns = clock_slept_ns();

	(void)state;
	assert_true(slept_ns != 0);
	for (int i = 0; i < 100000; i++)
		assert_false(clock_slept_since(slept_ns));
}

static void a_suspend_shows_in_the_next_reading(void **state)
{
	int64_t slept_ns = clock_slept_ns();

	(void)state;
	suspend_for(2 * CLOCK_SLEEP_UNSEEN_NS);
	assert_true(clock_slept_since(slept_ns));
	slept_ns = clock_slept_ns();
	assert_false(clock_slept_since(slept_ns));
}

static void short_suspends_add_up(void **state)
{
	int64_t slept_ns = clock_slept_ns();

	(void)state;
	for (int i = 0; i < 20; i++)
		suspend_for(CLOCK_SLEEP_UNSEEN_NS / 10);
	assert_true(clock_slept_since(slept_ns));
}

static void an_unknown_past_tells_nothing(void **state)
{
	(void)state;
	suspend_for(NS_PER_SEC);
	assert_false(clock_slept_since(0));
}

static void leases_count_a_suspend_but_no_slew(void **state)
{
	const int64_t raw_ns = clock_raw_ns();
	const int64_t before_ns = clock_boot_ns();

	(void)state;
	suspend_for(10 * NS_PER_SEC);
	slewed_s += 3600;
	const int64_t passed_ns = clock_boot_ns() - before_ns;

	assert_true(passed_ns > -NS_PER_MS);
	assert_true(passed_ns < clock_raw_ns() - raw_ns + 11 * NS_PER_SEC);
}

#define PAUSE_NS (2 * PAUSE_GAP_MIN_NS)

/* This test's clock_gettime() is a system call, so it needs no counter. */
static void a_process_without_the_counter_reads_its_clocks(void **state)
{
	int status;
	const pid_t child = fork();

	(void)state;
	if (child == 0) {
		const struct pause_mark mark = {.khz = PAUSE_KHZ_MIN};

		if (prctl(PR_SET_TSC, PR_TSC_SIGSEGV) != 0)
			_exit(0);
		const int64_t slept_ns = clock_slept_ns();

		_exit(clock_sees_pauses() || clock_slept_since(slept_ns) ||
		      clock_paused_since(&mark, clock_raw_ns()));
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
}

static void a_pause_counts_as_time_slept(void **state)
{
	(void)state;
	if (!tsc_shows_pauses())
		skip();
	const int64_t suspended_before_ns = clock_suspended_ns();
	const int64_t slept_ns = clock_slept_ns();
	const int64_t ahead_ns = clock_boot_ns() - clock_raw_ns();
	const struct pause_mark mark = clock_pause_mark();

	pause_for(PAUSE_NS);
	assert_true(clock_paused_since(&mark, clock_raw_ns()));
	assert_true(clock_slept_since(slept_ns));
	assert_false(clock_slept_since(clock_slept_ns()));
	assert_false(clock_suspended_since(suspended_before_ns));
	const int64_t raw_ns = clock_raw_ns();

	assert_true(clock_boot_ns() - raw_ns > ahead_ns + PAUSE_GAP_MIN_NS);
}

static void a_preempted_reader_sees_no_pause(void **state)
{
	const int64_t slept_ns = clock_slept_ns();
	const struct pause_mark mark = clock_pause_mark();
	const int64_t raw_ns = clock_raw_ns();

	(void)state;
	usleep(PAUSE_NS / NS_PER_US);
	preempted_us = PAUSE_NS / NS_PER_US;
	assert_false(clock_paused_since(&mark, raw_ns));
	assert_false(clock_slept_since(slept_ns));
	preempted_us = 0;
}

/* A simulator's clock stands still while the process computes. */
static void a_clock_that_leaves_the_counter_ends_the_watch(void **state)
{
	(void)state;
	frozen_raw_ns = clock_raw_ns() + NS_PER_SEC;
	for (int i = 0; i < 10; i++) {
		frozen_raw_ns += NS_PER_SEC;
		(void)clock_pause_mark();
	}
	const int64_t paused_ns = clock_paused_ns();

	usleep(PAUSE_NS / NS_PER_US);
	assert_int_equal(clock_paused_ns(), paused_ns);
	assert_int_equal(clock_pause_mark().khz, 0);
	frozen_raw_ns = 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		/* First: a process asks only once whether it has the counter.
		 */
		cmocka_unit_test(
			a_process_without_the_counter_reads_its_clocks),
		cmocka_unit_test(a_pause_counts_as_time_slept),
		cmocka_unit_test(a_preempted_reader_sees_no_pause),
		cmocka_unit_test(a_machine_that_was_awake_has_not_slept),
		cmocka_unit_test(a_suspend_shows_in_the_next_reading),
		cmocka_unit_test(short_suspends_add_up),
		cmocka_unit_test(leases_count_a_suspend_but_no_slew),
		cmocka_unit_test(an_unknown_past_tells_nothing),
		cmocka_unit_test(
			a_clock_that_leaves_the_counter_ends_the_watch),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
