/* When a remote client searches, which node it takes, and when it leaves again.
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

static void add_write(struct inflight *inflight, struct call *call,
		      size_t bytes, int64_t limit_sec)
{
	*call = (struct call){.mutation = true,
			      .request.may_wait = true,
			      .request.data.len = bytes,
			      .deadline_ns = START_NS + limit_sec * NS_PER_SEC};
	inflight_add(inflight, call, START_NS);
}

static const struct call *send_next(struct inflight *inflight, int64_t now_ns)
{
	const struct call *call = inflight_next_send(inflight, NULL, now_ns);

	if (call != NULL)
		inflight_wrote(inflight, true, true, now_ns);
	return call;
}

static void a_writer_moves_when_its_large_writes_are_answered(void **state)
{
	DistributedFs__FileReply reply = {.err = RFS_ERR_OK};
	struct balance balance = {.older_count = 0};
	struct inflight inflight;
	struct call sent, held, tail, small;

	(void)state;
	inflight_init(&inflight, 3, true);
	inflight_connected(&inflight, 0);
	add_write(&inflight, &sent, MIB, 60);
	add_write(&inflight, &held, MIB, 60);
	add_write(&inflight, &tail, KIB, 60);
	add_write(&inflight, &small, KIB, 60);
	small.request.ino = 7;
	assert_ptr_equal(send_next(&inflight, START_NS), &sent);
	balance_told(&balance, 1, START_NS);
	assert_false(balance_is_search_due(&balance, &inflight,
					   START_NS + NS_PER_SEC));
	assert_true(balance_invited(&balance, &inflight, 1, START_NS));
	assert_ptr_equal(send_next(&inflight, START_NS), &small);
	assert_false(balance_is_move_due(&inflight, &held, START_NS));
	sent.reply = &reply;
	assert_true(inflight_answered(&inflight, &sent, START_NS));
	assert_true(balance_is_move_due(&inflight, &held, START_NS));
	inflight_link_lost(&inflight, START_NS);
	inflight_connected(&inflight, 1);
	assert_ptr_equal(send_next(&inflight, START_NS), &held);
}

static void a_hold_is_short_and_rare_and_spares_urgent_writes(void **state)
{
	struct balance balance = {.older_count = 0};
	struct inflight inflight;
	struct call held, urgent;

	(void)state;
	inflight_init(&inflight, 3, true);
	inflight_connected(&inflight, 0);
	assert_true(balance_invited(&balance, &inflight, 1, START_NS));
	add_write(&inflight, &held, MIB, 60);
	const int64_t due_ns = inflight_due_ns(&inflight, INT64_MAX);

	assert_int_equal(due_ns, START_NS + 3 * NS_PER_SEC);
	add_write(&inflight, &urgent, MIB, 4);
	assert_ptr_equal(send_next(&inflight, START_NS), &urgent);
	assert_false(balance_invited(&balance, &inflight, 1, due_ns));
	assert_ptr_equal(send_next(&inflight, due_ns), &held);
}

static void a_client_at_a_witness_searches_rarely(void **state)
{
	struct call call = {.deadline_ns = INT64_MAX};
	struct balance balance = {0};
	int search_count = 0;

	(void)state;
	call.request.op = DISTRIBUTED_FS__FILE_OP__OP_GETATTR;
	balance_defer_data_search(&balance, true, START_NS);
	for (int second = 0; second < 60; second++) {
		const int64_t now_ns = START_NS + second * NS_PER_SEC;

		if (!balance_is_data_search_due(&balance, &call, now_ns))
			continue;
		search_count++;
		balance_defer_data_search(&balance, false, now_ns);
	}
	assert_int_equal(search_count, 6);
	call.deadline_ns = balance.data_search_ns + NS_PER_SEC;
	assert_false(balance_is_data_search_due(&balance, &call,
						balance.data_search_ns));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_move_must_make_the_load_more_even),
		cmocka_unit_test(only_a_queue_excuses_a_long_round_trip),
		cmocka_unit_test(searches_are_few_and_disturb_no_upload),
		cmocka_unit_test(a_much_slower_node_is_left_and_shunned),
		cmocka_unit_test(
			a_writer_moves_when_its_large_writes_are_answered),
		cmocka_unit_test(
			a_hold_is_short_and_rare_and_spares_urgent_writes),
		cmocka_unit_test(a_client_at_a_witness_searches_rarely),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
