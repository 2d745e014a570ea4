/* Clients get time to renew their sessions before a leader ends any. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/time/grace.h"

#define TIMEOUT_NS (60 * NS_PER_SEC)

/* One call a second; how many until it is over, at most 100. */
static int seconds_for(struct grace *grace, int64_t *raw_ns, int64_t life_ns)
{
	for (int i = 0; i < 100; i++, *raw_ns += NS_PER_SEC) {
		grace_tick(grace, true, *raw_ns);
		if (grace_is_over(grace, life_ns, TIMEOUT_NS))
			return i;
	}
	return 100;
}

static int seconds_until_over(struct grace *grace, int64_t *raw_ns)
{
	return seconds_for(grace, raw_ns, TIMEOUT_NS);
}

static void a_new_leader_gives_clients_time(void **state)
{
	struct grace grace = {0};
	int64_t raw_ns = 500 * NS_PER_SEC;

	(void)state;
	grace_tick(&grace, false, raw_ns);
	assert_false(grace_is_over(&grace, TIMEOUT_NS, TIMEOUT_NS));
	raw_ns += 1000 * NS_PER_SEC;
	assert_int_equal(seconds_until_over(&grace, &raw_ns), 30);
	assert_int_equal(seconds_until_over(&grace, &raw_ns), 0);
	grace_tick(&grace, false, raw_ns);
	assert_false(grace_is_over(&grace, TIMEOUT_NS, TIMEOUT_NS));
	assert_int_equal(seconds_until_over(&grace, &raw_ns), 30);
}

static void a_short_session_has_a_short_grace(void **state)
{
	struct grace grace = {0};
	int64_t raw_ns = 500 * NS_PER_SEC;

	(void)state;
	assert_int_equal(seconds_for(&grace, &raw_ns, 10 * NS_PER_SEC), 8);
	assert_false(grace_is_over(&grace, TIMEOUT_NS, TIMEOUT_NS));
	assert_int_equal(seconds_for(&grace, &raw_ns, INT64_MAX), 22);
}

static void a_client_can_only_shorten_its_session(void **state)
{
	(void)state;
	assert_int_equal(grace_life_ns(0, TIMEOUT_NS), TIMEOUT_NS);
	assert_int_equal(grace_life_ns(10000, TIMEOUT_NS), 10 * NS_PER_SEC);
	assert_int_equal(grace_life_ns(1, TIMEOUT_NS), 6 * NS_PER_SEC);
	assert_int_equal(grace_life_ns(1, NS_PER_SEC), NS_PER_SEC);
	assert_int_equal(grace_life_ns(60001, TIMEOUT_NS), TIMEOUT_NS);
	assert_int_equal(grace_life_ns(UINT64_MAX, TIMEOUT_NS), TIMEOUT_NS);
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
		cmocka_unit_test(a_short_session_has_a_short_grace),
		cmocka_unit_test(a_client_can_only_shorten_its_session),
		cmocka_unit_test(
			a_leader_that_was_stopped_gives_clients_time_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
