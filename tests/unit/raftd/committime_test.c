/* Each entry of a leader counts once, with the time since its own append. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "raftd/committime.h"

struct node {
	struct committime times;
	struct raft_view view;
};

static void step(struct node *node, enum raft_role role, uint64_t last_index,
		 uint64_t commit_index, int64_t raw_ns)
{
	const struct raft_view was = node->view;

	node->view.role = role;
	node->view.last_index = last_index;
	node->view.commit_index = commit_index;
	committime_step(&node->times, &was, &node->view, raw_ns);
}

static void an_append_may_commit_in_parts(void **state)
{
	static struct node node;

	(void)state;
	step(&node, RAFT_LEADER, 3, 0, 100);
	step(&node, RAFT_LEADER, 4, 2, 150);
	step(&node, RAFT_LEADER, 4, 4, 1100);
	assert_int_equal(node.times.latency.count, 4);
	assert_int_equal(node.times.latency.sum_ns, 50 + 50 + 1000 + 950);
}

static void entries_of_earlier_terms_do_not_count(void **state)
{
	static struct node node;

	(void)state;
	step(&node, RAFT_LEADER, 3, 0, 100);
	step(&node, RAFT_FOLLOWER, 5, 1, 200);
	step(&node, RAFT_LEADER, 6, 1, 300);
	step(&node, RAFT_LEADER, 6, 6, 307);
	assert_int_equal(node.times.latency.count, 1);
	assert_int_equal(node.times.latency.sum_ns, 7);
}

static void a_full_ring_loses_no_entry(void **state)
{
	static struct node node;
	const uint64_t count = COMMITTIME_APPENDS + 10;

	(void)state;
	for (uint64_t index = 1; index <= count; index++)
		step(&node, RAFT_LEADER, index, 0, 100);
	step(&node, RAFT_LEADER, count, count, 200);
	assert_int_equal(node.times.latency.count, count);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_append_may_commit_in_parts),
		cmocka_unit_test(entries_of_earlier_terms_do_not_count),
		cmocka_unit_test(a_full_ring_loses_no_entry),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
