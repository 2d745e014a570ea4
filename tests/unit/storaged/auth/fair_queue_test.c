/* Users take turns, and nobody waits without need. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/units.h"
#include "storaged/auth/fair_queue.h"

#define MANY   100000
#define GREEDY 1000u
#define OTHER  1001u

static struct turn turn[MANY], other;
static struct fair_queue *queue;
static int started;
static bool ends_at_once;

static void on_start(struct turn *of)
{
	static bool inside;

	assert_false(inside);
	inside = true;
	started++;
	if (ends_at_once)
		fair_queue_end(queue, of, 0);
	inside = false;
}

static int begin(void **state)
{
	(void)state;
	started = 0;
	ends_at_once = false;
	queue = fair_queue_new(on_start);
	return queue ? 0 : -1;
}

static int end(void **state)
{
	(void)state;
	fair_queue_free(queue);
	return 0;
}

static void take(int from, int to, uint32_t uid, int64_t now_ns)
{
	for (int i = from; i < to; i++)
		fair_queue_take(queue, &turn[i], uid, now_ns);
}

static void a_user_alone_never_waits(void **state)
{
	(void)state;
	take(0, 1000, GREEDY, 0);
	assert_int_equal(started, 1000);
}

static void beside_others_only_some_of_a_user_are_under_way(void **state)
{
	(void)state;
	fair_queue_take(queue, &other, OTHER, 0);
	take(0, 100, GREEDY, 0);
	assert_int_equal(started, 1 + FAIR_QUEUE_PER_USER);
	fair_queue_end(queue, &other, 0);
	fair_queue_take(queue, &other, OTHER, 0);
	assert_int_equal(started, 2 + FAIR_QUEUE_PER_USER);
	assert_false(turn[FAIR_QUEUE_PER_USER].started);
	fair_queue_end(queue, &turn[5], 0);
	assert_true(turn[FAIR_QUEUE_PER_USER].started);
	assert_false(turn[FAIR_QUEUE_PER_USER + 1].started);
	fair_queue_end(queue, &turn[6], 2 * NS_PER_SEC); /* alone again */
	assert_int_equal(started, 2 + 100);
}

static void root_never_waits(void **state)
{
	(void)state;
	fair_queue_take(queue, &other, OTHER, 0);
	take(0, 1000, 0, 0);
	assert_int_equal(started, 1001);
}

static void many_that_end_at_once_need_no_stack(void **state)
{
	(void)state;
	fair_queue_take(queue, &other, OTHER, 0);
	take(0, MANY, GREEDY, 0);
	ends_at_once = true;
	fair_queue_end(queue, &turn[0], 0);
	assert_int_equal(started, 1 + MANY);
}

static void what_waits_can_be_dropped(void **state)
{
	(void)state;
	fair_queue_take(queue, &other, OTHER, 0);
	take(0, FAIR_QUEUE_PER_USER + 2, GREEDY, 0);
	assert_ptr_equal(fair_queue_drop(queue), &turn[FAIR_QUEUE_PER_USER]);
	fair_queue_end(queue, &turn[FAIR_QUEUE_PER_USER], 0);
	assert_int_equal(started, 1 + FAIR_QUEUE_PER_USER);
	assert_ptr_equal(fair_queue_drop(queue),
			 &turn[FAIR_QUEUE_PER_USER + 1]);
	assert_null(fair_queue_drop(queue));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_user_alone_never_waits, begin,
						end),
		cmocka_unit_test_setup_teardown(
			beside_others_only_some_of_a_user_are_under_way, begin,
			end),
		cmocka_unit_test_setup_teardown(root_never_waits, begin, end),
		cmocka_unit_test_setup_teardown(
			many_that_end_at_once_need_no_stack, begin, end),
		cmocka_unit_test_setup_teardown(what_waits_can_be_dropped,
						begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
