/* When a pass begins, and how fast it reads. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "common/units.h"
#include "storaged/core/copies/pass.h"

#define INTERVAL_NS (1000 * NS_PER_SEC)
#define START_NS    (5000 * NS_PER_SEC)

static const struct pass_limits limits = {INTERVAL_NS, MIB};

/* Returns the duration of a whole pass that begins at *now_ns. */
static int64_t run(struct pass *pass, uint64_t bytes, bool serves_clients,
		   int64_t *now_ns)
{
	pass->total_bytes = bytes;
	while (pass->done_bytes < bytes) {
		pass_spend(pass, &limits, MIB, serves_clients, *now_ns,
			   *now_ns);
		*now_ns += pass_wait_ns(pass, *now_ns);
	}
	pass_end(pass, &limits, *now_ns);
	return pass->last_took_ns;
}

static void a_pass_yields_to_clients_and_rests_afterwards(void **state)
{
	struct pass pass = {.state = PASS_IDLE};
	int64_t now_ns = START_NS;

	(void)state;
	assert_true(pass_tick(&pass, &limits, now_ns));
	assert_int_equal(run(&pass, 10 * MIB, false, &now_ns), 10 * NS_PER_SEC);
	assert_false(pass_tick(&pass, &limits, now_ns + INTERVAL_NS / 2 - 1));
	now_ns += INTERVAL_NS / 2;
	assert_true(pass_tick(&pass, &limits, now_ns));
	assert_int_equal(run(&pass, 10 * MIB, true, &now_ns), 40 * NS_PER_SEC);
	assert_true(pass_hurry(&pass, now_ns));
	assert_false(pass_hurry(&pass, now_ns));
	assert_int_equal(run(&pass, 10 * MIB, true, &now_ns), 0);
}

static void a_large_pass_speeds_up_to_end_in_time(void **state)
{
	struct pass pass = {.state = PASS_IDLE};
	int64_t now_ns = START_NS;

	(void)state;
	assert_true(pass_tick(&pass, &limits, now_ns));
	assert_true(run(&pass, 5000 * MIB, true, &now_ns) < INTERVAL_NS);
	assert_false(pass_is_overdue(&pass, &limits, now_ns + INTERVAL_NS));
	assert_true(pass_is_overdue(&pass, &limits, now_ns + INTERVAL_NS + 1));
}

static void an_overdue_pass_reads_at_the_highest_rate(void **state)
{
	const int64_t now_ns = START_NS + 2 * INTERVAL_NS;
	struct pass pass = {.total_bytes = 2 * MIB};

	(void)state;
	assert_true(pass_tick(&pass, &limits, START_NS));
	/* The total is only an estimate. */
	while (pass.done_bytes < 2 * pass.total_bytes) {
		pass_spend(&pass, &limits, MIB, true, now_ns, now_ns);
		assert_int_equal(pass_wait_ns(&pass, now_ns), NS_PER_SEC / 16);
	}
}

static void a_pass_that_was_long_interrupted_is_soon_repeated(void **state)
{
	struct pass pass = {.state = PASS_IDLE};

	(void)state;
	assert_true(pass_tick(&pass, &limits, START_NS));
	pass_end(&pass, &limits, START_NS + 3 * INTERVAL_NS);
	assert_true(
		pass_is_overdue(&pass, &limits, START_NS + 3 * INTERVAL_NS));
	assert_true(pass_tick(&pass, &limits, START_NS + 3 * INTERVAL_NS));
}

static void a_clock_that_goes_back_postpones_no_pass_for_long(void **state)
{
	struct pass pass = {.has_ended = true, .ended_wall_ns = 100 * START_NS};

	(void)state;
	assert_false(pass_tick(&pass, &limits, START_NS));
	assert_true(pass_tick(&pass, &limits, START_NS + INTERVAL_NS / 2));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_pass_that_was_long_interrupted_is_soon_repeated),
		cmocka_unit_test(a_pass_yields_to_clients_and_rests_afterwards),
		cmocka_unit_test(an_overdue_pass_reads_at_the_highest_rate),
		cmocka_unit_test(a_large_pass_speeds_up_to_end_in_time),
		cmocka_unit_test(
			a_clock_that_goes_back_postpones_no_pass_for_long),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
