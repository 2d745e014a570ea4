/* When a bucket counts as full, and when a leader hands over. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/core/objects/upload_stall.h"

#define START_NS    NS_PER_SEC
#define INTERVAL_NS (900 * NS_PER_SEC)

static void only_lasting_refusals_of_a_late_checkpoint_mean_full(void **state)
{
	struct upload_stall_refusals refusals = {0};

	(void)state;
	assert_false(upload_stall_is_full(&refusals, -1, INTERVAL_NS));
	upload_stall_note_refusal(&refusals, START_NS);
	upload_stall_note_refusal(&refusals, START_NS + 5 * NS_PER_SEC);
	assert_false(upload_stall_is_full(&refusals, INT64_MAX, INTERVAL_NS));
	assert_true(upload_stall_is_full(&refusals, INT64_MAX, NS_PER_SEC));
	upload_stall_note_refusal(&refusals,
				  START_NS + UPLOAD_STALL_FULL_MAX_NS);
	assert_false(upload_stall_is_full(&refusals, 3 * INTERVAL_NS - 1,
					  INTERVAL_NS));
	assert_true(
		upload_stall_is_full(&refusals, 3 * INTERVAL_NS, INTERVAL_NS));
	assert_true(upload_stall_is_full(&refusals, -1, INTERVAL_NS));
}

struct outage {
	int64_t seconds;     /* for which the leader's uploads stall */
	int64_t node_3_from; /* it can upload in these seconds; node 2 never */
	int64_t node_3_until;
};

/* Returns how often the leader hands over. raftd refuses each time. */
static uint32_t hand_overs(struct outage outage)
{
	struct upload_stall stall = {0};
	uint32_t count = 0;

	for (int64_t second = 0; second < outage.seconds + 60; second++) {
		const int64_t now_ns = START_NS + second * NS_PER_SEC;
		const uint32_t node = 2 + stall.turn % 2;
		const bool can_upload = node == 3 &&
					second >= outage.node_3_from &&
					second < outage.node_3_until;

		if (upload_stall_should_ask(&stall, second < outage.seconds,
					    now_ns))
			count += upload_stall_hear(&stall, node, can_upload,
						   now_ns);
	}
	return count;
}

static void the_leader_finds_the_node_that_can_upload(void **state)
{
	(void)state;
	assert_int_equal(hand_overs((struct outage){30, 0, INT64_MAX}), 1);
}

static void an_outage_of_all_nodes_moves_nothing(void **state)
{
	(void)state;
	/* Node 3 notices its beginning late, and its end early. */
	assert_int_equal(hand_overs((struct outage){600, 0, 12}), 0);
	for (int64_t end = 30; end < 50; end++)
		assert_int_equal(
			hand_overs((struct outage){end, end - 4, INT64_MAX}),
			0);
}

static void hand_overs_that_do_not_help_become_rare(void **state)
{
	(void)state;
	assert_in_range(hand_overs((struct outage){86400, 0, INT64_MAX}), 24,
			32);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			only_lasting_refusals_of_a_late_checkpoint_mean_full),
		cmocka_unit_test(the_leader_finds_the_node_that_can_upload),
		cmocka_unit_test(an_outage_of_all_nodes_moves_nothing),
		cmocka_unit_test(hand_overs_that_do_not_help_become_rare),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
