/* Repeated messages are limited, and none is left out without being counted. */
#include "common/ratelimit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/units.h"

static const char disk_full[] = "disk full", other[] = "other";

static void a_flood_is_counted_and_reported_with_the_next_message(void **state)
{
	static struct ratelimit limit;
	int64_t now_ns = 5 * NS_PER_SEC;
	uint64_t said = 0, left_out = 0, reported = 0;

	(void)state;
	for (int i = 0; i < 10000; i++) {
		now_ns += NS_PER_SEC / 1000;
		said += ratelimit_pass(&limit, disk_full, now_ns, &left_out);
		reported += left_out;
	}
	/* Nine whole seconds have passed since the first. */
	assert_int_equal(said, RATELIMIT_BURST + 9 * RATELIMIT_PER_S);
	assert_true(ratelimit_pass(&limit, other, now_ns, &left_out));
	assert_int_equal(left_out, 0);
	now_ns += 2 * NS_PER_SEC;
	assert_true(ratelimit_pass(&limit, disk_full, now_ns, &left_out));
	assert_int_equal(said + reported + left_out, 10000);
}

static void a_flood_that_ended_is_reported_after_ten_seconds(void **state)
{
	static struct ratelimit limit;
	uint64_t left_out;

	(void)state;
	for (uint32_t i = 0; i < RATELIMIT_BURST + 7; i++)
		(void)ratelimit_pass(&limit, disk_full, 1, &left_out);
	assert_null(ratelimit_overdue(&limit, 9 * NS_PER_SEC, &left_out));
	assert_ptr_equal(ratelimit_overdue(&limit, 11 * NS_PER_SEC, &left_out),
			 disk_full);
	assert_int_equal(left_out, 7);
	assert_null(ratelimit_overdue(&limit, 11 * NS_PER_SEC, &left_out));
}

static void more_sources_than_places_lose_no_count(void **state)
{
	static struct ratelimit limit;
	static const char many[3 * RATELIMIT_SOURCES];
	uint64_t left_out, reported = 0, said = 0;

	(void)state;
	for (uint32_t round = 0; round < RATELIMIT_BURST + 1; round++)
		for (size_t i = 0; i < RATELIMIT_SOURCES; i++)
			said += ratelimit_pass(&limit, &many[i], 1, &left_out);
	assert_int_equal(said, RATELIMIT_SOURCES * RATELIMIT_BURST);
	/* Every place has something to report: strangers are not limited. */
	for (size_t i = RATELIMIT_SOURCES; i < sizeof(many); i++)
		assert_true(ratelimit_pass(&limit, &many[i], 2, &left_out));
	while (ratelimit_overdue(&limit, 60 * NS_PER_SEC, &left_out) != NULL)
		reported += left_out;
	assert_int_equal(reported, RATELIMIT_SOURCES);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_flood_is_counted_and_reported_with_the_next_message),
		cmocka_unit_test(
			a_flood_that_ended_is_reported_after_ten_seconds),
		cmocka_unit_test(more_sources_than_places_lose_no_count),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
