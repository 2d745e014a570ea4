/* The cost of the probes of a link, and how soon they find a new rate. */
#include "raftd/core/link_gauge.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/units.h"

#define TICKS_A_SECOND 4

static struct link_gauge gauge;
static int64_t now_ns;

static uint32_t send_round(int64_t mbit, int64_t queue_ms)
{
	struct link_echo echo = {.round = gauge.round};
	uint32_t bytes = 0;

	for (; echo.index < gauge.probe_count; echo.index++) {
		bytes += link_gauge_send(&gauge, echo.index, 1472, now_ns);
		echo.arrived_wall_ns = now_ns + queue_ms * NS_PER_MS +
				       8 * NS_PER_US * bytes / mbit;
		echo.returned_wall_ns = echo.arrived_wall_ns + 100 * NS_PER_US;
		link_gauge_echo(&gauge, &echo);
	}
	return bytes;
}

/* Returns the bytes of the probes. */
static uint32_t run(int seconds, int64_t mbit, int64_t queue_ms)
{
	uint32_t bytes = 0;

	for (int i = 0; i < seconds * TICKS_A_SECOND; i++) {
		now_ns += NS_PER_SEC / TICKS_A_SECOND;
		link_gauge_tick(&gauge, now_ns);
		if (now_ns < link_gauge_due_raw_ns(&gauge))
			continue;
		link_gauge_begin(&gauge, true, now_ns);
		bytes += send_round(mbit, queue_ms);
	}
	return bytes;
}

static int settle(void **state)
{
	(void)state;
	gauge = (struct link_gauge){.round = 0};
	(void)run(5, 1000, 0);
	return !gauge.reading.settled;
}

static void another_ample_rate_causes_no_more_probes(void **state)
{
	const uint32_t usual_bytes = run(12, 1000, 0);

	(void)state;
	assert_int_equal(run(12, 100, 0), usual_bytes);
	assert_true(gauge.reading.settled && gauge.reading.narrow);
}

static void a_full_link_gets_short_trains(void **state)
{
	const uint32_t usual_bytes = run(60, 100, 0);

	(void)state;
	assert_true(run(60, 100, 10) < usual_bytes / 2);
	assert_true(gauge.reading.settled && gauge.reading.narrow);
}

static void a_thin_link_and_its_repair_are_confirmed_at_once(void **state)
{
	(void)state;
	(void)run(6, 5, 10);
	assert_true(gauge.reading.settled && gauge.reading.narrow);
	(void)run(7, 1000, 0);
	assert_true(gauge.reading.settled && !gauge.reading.narrow);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(another_ample_rate_causes_no_more_probes,
				       settle),
		cmocka_unit_test_setup(a_full_link_gets_short_trains, settle),
		cmocka_unit_test_setup(
			a_thin_link_and_its_repair_are_confirmed_at_once,
			settle),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
