/* When a remote reader searches, which node it takes, and when it leaves again.
 */
#include "client/lib/core/balance.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define START_NS (100 * NS_PER_SEC)
#define LAN_NS	 (200 * NS_PER_US)
#define WAN_NS	 (15 * NS_PER_MS)

static void a_move_must_make_the_load_more_even(void **state)
{
	const struct balance_place offers[] = {{2, LAN_NS, LAN_NS},
					       {1, LAN_NS, LAN_NS}};
	struct balance_place here = {3, LAN_NS, LAN_NS};

	(void)state;
	assert_int_equal(balance_choose(&here, offers, 2), 1);
	here.older_count = 1;
	assert_int_equal(balance_choose(&here, offers, 2), 2);
}

static void only_a_queue_excuses_a_long_round_trip(void **state)
{
	const struct balance_place offers[] = {{0, WAN_NS, WAN_NS},
					       {1, WAN_NS, WAN_NS}};
	struct balance_place here = {3, LAN_NS, LAN_NS};

	(void)state;
	assert_int_equal(balance_choose(&here, offers, 2), 2);
	here.rtt_ns = WAN_NS;
	assert_int_equal(balance_choose(&here, offers, 2), 1);
	here.min_rtt_ns = WAN_NS;
	assert_int_equal(balance_choose(&here, offers, 2), 0);
}

static int searches_in_a_minute(uint32_t older_count, size_t upload_bytes)
{
	const struct inflight inflight = {.node_count = 3,
					  .call_bytes = upload_bytes};
	struct balance balance = {.older_count = 0};
	int count = 0;

	for (int64_t ms = 0; ms < 60000; ms += 50) {
		const int64_t now_ns = START_NS + ms * NS_PER_MS;

		balance_told(&balance, older_count, now_ns);
		if (!balance_is_search_due(&balance, &inflight, now_ns))
			continue;
		balance_searched(&balance, false, now_ns);
		count++;
	}
	return count;
}

static void searches_are_few_and_disturb_no_upload(void **state)
{
	(void)state;
	assert_in_range(searches_in_a_minute(1, 0), 8, 12);
	assert_int_equal(searches_in_a_minute(0, 0), 0);
	assert_int_equal(searches_in_a_minute(1, MIB), 0);
}

/* A MiB took 100 ms before the move. The program pauses between its reads. */
static bool leaves_at(int64_t mib_ms)
{
	struct balance balance = {.older_count = 0};
	int64_t now_ns = START_NS;
	bool leaves = false;

	balance_read(&balance, MIB, now_ns - 100 * NS_PER_MS, now_ns);
	balance_searched(&balance, true, now_ns);
	for (int i = 0; i < 20 && !leaves; i++) {
		now_ns += NS_PER_SEC;
		balance_read(&balance, MIB, now_ns - mib_ms * NS_PER_MS,
			     now_ns);
		leaves = balance_judge_move(&balance, 1, now_ns);
	}
	assert_int_equal(balance_shuns(&balance, 1, now_ns), leaves);
	assert_false(balance_shuns(&balance, 1, now_ns + 60 * NS_PER_SEC));
	return leaves;
}

static void a_much_slower_node_is_left_and_shunned(void **state)
{
	(void)state;
	assert_false(leaves_at(200));
	assert_true(leaves_at(400));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_move_must_make_the_load_more_even),
		cmocka_unit_test(only_a_queue_excuses_a_long_round_trip),
		cmocka_unit_test(searches_are_few_and_disturb_no_upload),
		cmocka_unit_test(a_much_slower_node_is_left_and_shunned),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
