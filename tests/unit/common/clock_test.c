/* Suspends are told from all that looks alike. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/os/clock.h"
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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_machine_that_was_awake_has_not_slept),
		cmocka_unit_test(a_suspend_shows_in_the_next_reading),
		cmocka_unit_test(short_suspends_add_up),
		cmocka_unit_test(leases_count_a_suspend_but_no_slew),
		cmocka_unit_test(an_unknown_past_tells_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
