/* Writers are slowed during a long checkpoint, and never stopped. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/log/throttle.h"

#define ROOM	 400000
#define ENTRY_NS (25 * NS_PER_US) /* fills the room in ten seconds */

/* How many entries a writer makes in so many seconds. */
static uint64_t write_for(struct throttle *throttle, int seconds,
			  int64_t *longest_ns)
{
	uint64_t index = 0;

	*longest_ns = 0;
	for (int64_t now_ns = 0; now_ns < seconds * NS_PER_SEC; index++) {
		const int64_t delay_ns =
			throttle_delay_ns(throttle, index, now_ns);

		if (delay_ns > *longest_ns)
			*longest_ns = delay_ns;
		now_ns += delay_ns + ENTRY_NS;
	}
	return index;
}

static void a_short_checkpoint_delays_nobody(void **state)
{
	struct throttle throttle = {0};
	int64_t longest_ns;

	(void)state;
	throttle_begin(&throttle, ROOM, 0);
	assert_int_equal(write_for(&throttle, 5, &longest_ns), ROOM / 2);
	assert_int_equal(longest_ns, 0);
}

static void the_room_lasts_for_a_long_one(void **state)
{
	struct throttle throttle = {0};
	int64_t longest_ns;

	(void)state;
	throttle_begin(&throttle, ROOM, 0);
	assert_in_range(write_for(&throttle, 120, &longest_ns), ROOM * 9 / 10,
			ROOM - 1);
	assert_in_range(longest_ns, 1, 20 * NS_PER_MS);
}

static void a_delay_is_bounded_and_ends_with_the_checkpoint(void **state)
{
	const int64_t late_ns = 600 * NS_PER_SEC;
	struct throttle throttle = {0};

	(void)state;
	throttle_begin(&throttle, ROOM, 0);
	throttle_begin(&throttle, ROOM, late_ns);
	assert_int_equal(throttle_delay_ns(&throttle, ROOM - 1, late_ns), 0);
	assert_in_range(throttle_delay_ns(&throttle, ROOM - 1, late_ns), 1,
			THROTTLE_DELAY_MAX_NS);
	throttle_end(&throttle);
	assert_int_equal(throttle_delay_ns(&throttle, ROOM - 1, late_ns), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_short_checkpoint_delays_nobody),
		cmocka_unit_test(the_room_lasts_for_a_long_one),
		cmocka_unit_test(
			a_delay_is_bounded_and_ends_with_the_checkpoint),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
