/* Clients get time to renew their sessions before a leader ends any. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/time/grace.h"

#define NEEDED_NS (30 * NS_PER_SEC)

/* One call a second; how many until it is over, at most 100. */
static int seconds_until_over(struct grace *grace, int64_t *raw_ns)
{
	for (int i = 0; i < 100; i++, *raw_ns += NS_PER_SEC)
		if (grace_is_over(grace, true, *raw_ns, NEEDED_NS))
			return i;
	return 100;
}

static void a_new_leader_gives_clients_time(void **state)
{
	struct grace grace = {0};
	int64_t raw_ns = 500 * NS_PER_SEC;

	(void)state;
	assert_false(grace_is_over(&grace, false, raw_ns, NEEDED_NS));
	raw_ns += 1000 * NS_PER_SEC;
	assert_int_equal(seconds_until_over(&grace, &raw_ns), 30);
	assert_true(grace_is_over(&grace, true, raw_ns, NEEDED_NS));
	assert_false(grace_is_over(&grace, false, raw_ns, NEEDED_NS));
	assert_int_equal(seconds_until_over(&grace, &raw_ns), 30);
}

static void a_leader_that_was_stopped_gives_clients_time_again(void **state)
{
	struct grace grace = {0};
	int64_t raw_ns = 500 * NS_PER_SEC;

	(void)state;
	assert_int_equal(seconds_until_over(&grace, &raw_ns), 30);
	raw_ns += 600 * NS_PER_SEC;
	assert_int_equal(seconds_until_over(&grace, &raw_ns), 30);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_leader_gives_clients_time),
		cmocka_unit_test(
			a_leader_that_was_stopped_gives_clients_time_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
