/* Watchdogs and limits by the time in which the supervisor ran. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "supervisor/core/running.h"
#include "supervisor/core/supervise.h"

#define WATCHDOG_NS (5 * NS_PER_SEC)

static const struct supervise_policy policy = {
	.settled_ns = 60 * NS_PER_SEC,
	.backoff_first_ns = NS_PER_SEC,
	.backoff_max_ns = 8 * NS_PER_SEC,
	.restarts_max = 5,
	.restarts_window_ns = 600 * NS_PER_SEC,
	.watchdog_ns = WATCHDOG_NS,
	.stop_timeout_ns = 5 * NS_PER_SEC,
};

struct node {
	struct running running;
	struct supervise child;
	int64_t raw_ns;
};

static unsigned int step(struct node *node, enum supervise_event event)
{
	return supervise_step(&node->child, event,
			      running_at(&node->running, node->raw_ns));
}

/* The supervisor looks at every pulse; the child beats once a second. */
static unsigned int run(struct node *node, int64_t for_ns, bool beats)
{
	unsigned int effects = 0;

	for (int64_t ran_ns = 0; ran_ns < for_ns; ran_ns += RUNNING_PULSE_NS) {
		node->raw_ns += RUNNING_PULSE_NS;
		if (beats && ran_ns % NS_PER_SEC == 0)
			effects |= step(node, SUPERVISE_EV_HEARTBEAT);
		effects |= step(node, SUPERVISE_EV_TICK);
	}
	return effects;
}

static void begin(struct node *node)
{
	*node = (struct node){ .raw_ns = 1000 * NS_PER_SEC };
	running_init(&node->running, node->raw_ns);
	supervise_init(&node->child, &policy, 1);
	step(node, SUPERVISE_EV_START);
	step(node, SUPERVISE_EV_SAID_READY);
	assert_int_equal(run(node, 10 * NS_PER_SEC, true), 0);
}

static void a_pause_of_the_whole_node_hangs_nobody(void **state)
{
	struct node node;

	(void)state;
	begin(&node);
	for (int i = 0; i < 10; i++) {
		node.raw_ns += 8 * NS_PER_SEC;
		assert_int_equal(step(&node, SUPERVISE_EV_TICK), 0);
		assert_int_equal(run(&node, 2 * NS_PER_SEC, true), 0);
	}
	assert_int_equal(node.child.state, SUPERVISE_READY);
}

static void a_child_that_hangs_after_a_pause_is_found(void **state)
{
	struct node node;

	(void)state;
	begin(&node);
	node.raw_ns += 3600 * NS_PER_SEC;
	assert_int_equal(run(&node, WATCHDOG_NS / 2, false), 0);
	assert_int_equal(run(&node, WATCHDOG_NS, false), SUPERVISE_DO_ABORT);
}

static void a_pause_is_no_part_of_a_back_off(void **state)
{
	struct node node;

	(void)state;
	begin(&node);
	assert_int_equal(step(&node, SUPERVISE_EV_EXIT), 0);
	assert_int_equal(node.child.state, SUPERVISE_BACKOFF);
	node.raw_ns += 3600 * NS_PER_SEC;
	assert_int_equal(step(&node, SUPERVISE_EV_TICK), 0);
	assert_int_equal(run(&node, 2 * NS_PER_SEC, false),
			 SUPERVISE_DO_SPAWN);
}

static void time_in_which_it_ran_counts_in_full(void **state)
{
	struct running running;

	(void)state;
	running_init(&running, 7);
	assert_int_equal(running_at(&running, 7), 7);
	assert_int_equal(running_at(&running, 7 + RUNNING_GAP_MAX_NS),
			 7 + RUNNING_GAP_MAX_NS);
	assert_int_equal(running_at(&running, 5), 7 + RUNNING_GAP_MAX_NS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_pause_of_the_whole_node_hangs_nobody),
		cmocka_unit_test(a_child_that_hangs_after_a_pause_is_found),
		cmocka_unit_test(a_pause_is_no_part_of_a_back_off),
		cmocka_unit_test(time_in_which_it_ran_counts_in_full),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
