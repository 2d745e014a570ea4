/* When a client leaves a node that is not well, and when it returns. */
#include "client/lib/core/failover.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define START_NS (100 * NS_PER_SEC)

static struct inflight inflight;
static struct call call;

static void send_call(size_t node_count)
{
	inflight_init(&inflight, node_count, node_count > 1);
	inflight_connected(&inflight, 0);
	call = (struct call){.deadline_ns = START_NS + 30 * NS_PER_SEC};
	inflight_add(&inflight, &call, START_NS);
	assert_non_null(inflight_next_send(&inflight, NULL, START_NS));
	inflight_wrote(&inflight, false, true, START_NS);
}

static void hear(bool is_sick, int64_t after_s)
{
	const DistributedFs__FileReply notice = {.node_is_sick = is_sick,
						 .node_is_well = !is_sick};

	inflight_take_notice(&inflight, &notice);
	inflight_heard(&inflight, START_NS + after_s * NS_PER_SEC);
}

static void a_long_wait_at_a_well_node_is_no_reason(void **state)
{
	const struct failover failover = {.has_tried_home = true};

	(void)state;
	send_call(1);
	hear(false, 20);
	assert_true(failover_search_due_ns(&failover, &inflight) >
		    START_NS + 21 * NS_PER_SEC);
	hear(true, 21);
	assert_true(failover_search_due_ns(&failover, &inflight) <=
		    START_NS + 21 * NS_PER_SEC);
}

static void a_remote_client_leaves_a_sick_node_that_answers_polls(void **state)
{
	(void)state;
	send_call(3);
	assert_true(call.request.hears_sickness);
	hear(true, 1);
	inflight_heard(&inflight, START_NS + 2 * NS_PER_SEC);
	assert_true(inflight_must_leave(&inflight, START_NS + 3 * NS_PER_SEC));
}

/* The client leaves now, and its node passes all checks but one. */
static int64_t seconds_away(struct failover *failover, int64_t *now_ns,
			    int64_t failing_s)
{
	int64_t away_s = 0;

	inflight_init(&inflight, 1, false);
	inflight_connected(&inflight, 0);
	failover_connected(failover, true, *now_ns);
	while (!failover_checked(failover, &inflight, away_s != failing_s,
				 *now_ns)) {
		*now_ns += NS_PER_SEC;
		away_s++;
	}
	failover_connected(failover, false, *now_ns);
	return away_s;
}

static void a_failed_check_begins_the_wait_anew(void **state)
{
	struct failover failover = {.has_tried_home = true};
	int64_t now_ns = START_NS;

	(void)state;
	assert_int_equal(seconds_away(&failover, &now_ns, 2), 5);
}

static void each_relapse_doubles_the_time_away(void **state)
{
	static const int64_t expected_s[] = {2, 4, 8, 16, 32, 32};
	struct failover failover = {.has_tried_home = true};
	int64_t now_ns = START_NS;

	(void)state;
	for (size_t i = 0; i < sizeof(expected_s) / sizeof(expected_s[0]); i++)
		assert_int_equal(seconds_away(&failover, &now_ns, -1),
				 expected_s[i]);
	now_ns += 60 * NS_PER_SEC;
	assert_int_equal(seconds_away(&failover, &now_ns, -1), 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_long_wait_at_a_well_node_is_no_reason),
		cmocka_unit_test(
			a_remote_client_leaves_a_sick_node_that_answers_polls),
		cmocka_unit_test(a_failed_check_begins_the_wait_anew),
		cmocka_unit_test(each_relapse_doubles_the_time_away),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
