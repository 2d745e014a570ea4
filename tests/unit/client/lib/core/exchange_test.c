/* Requests of the library's core against scripted answers: sequence numbers,
 * outcomes, and the lease of the session. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/lib/core/exchange.h"

#define TEST(name) cmocka_unit_test_setup(name, set_up)

#define SESSION 7u
#define LIFE_NS (60 * NS_PER_SEC)
#define NOW_NS	(10 * NS_PER_SEC)

static struct inflight inflight;
static const struct fences no_fences;

static void open_session(uint64_t session, int64_t asked_ns)
{
	DistributedFs__FileReply reply = {
		.session = session, .session_timeout_ms = LIFE_NS / NS_PER_MS};
	struct call call = {.reply = &reply};

	session_lease_ask(&call, 0, asked_ns);
	session_lease_granted(&inflight.session, &call);
}

static int set_up(void **state)
{
	(void)state;
	inflight_init(&inflight, 3, false);
	inflight_connected(&inflight, 0);
	open_session(SESSION, 0);
	return 0;
}

static enum call_need step(struct call *call)
{
	const struct exchange_event event = {.now_ns = NOW_NS};

	return exchange_step(&inflight, &no_fences, call, &event);
}

static void send_call(struct call *call)
{
	assert_ptr_equal(inflight_next_send(&inflight, NULL, 2 * NOW_NS), call);
	inflight_wrote(&inflight, false, true, NOW_NS);
}

static void begin(struct call *call)
{
	*call = (struct call){.mutation = true, .deadline_ns = 3 * NOW_NS};
	assert_int_equal(step(call), CALL_NEEDS_ANSWER);
	send_call(call);
}

static void resend_elsewhere(struct call *call)
{
	inflight_link_lost(&inflight, NOW_NS);
	inflight_connected(&inflight, 1);
	send_call(call);
}

/* index: of the log; 0: the node refuses by itself. */
static enum call_need answer(struct call *call, enum rfs_err err,
			     uint64_t index)
{
	static DistributedFs__FileReply reply;

	reply = (DistributedFs__FileReply){.err = err, .raft_index = index};
	call->reply = &reply;
	assert_true(inflight_answered(&inflight, call, NOW_NS));
	assert_ptr_equal(inflight_take_ended(&inflight), call);
	return step(call);
}

static void a_resend_keeps_its_seq_and_is_not_acknowledged(void **state)
{
	struct call first, second, third;

	(void)state;
	begin(&first);
	begin(&second);
	answer(&second, RFS_ERR_OK, 9);
	resend_elsewhere(&first);
	begin(&third);
	assert_int_equal(first.request.seq, 1);
	assert_int_equal(third.request.seq, 3);
	assert_int_equal(third.request.acked_below, 1);
	answer(&first, RFS_ERR_OK, 10);
	resend_elsewhere(&third);
	assert_int_equal(third.request.acked_below, 3);
}

static void only_an_attempt_that_got_nowhere_starts_over(void **state)
{
	struct call unheard, refused;

	(void)state;
	begin(&unheard);
	resend_elsewhere(&unheard);
	begin(&refused);
	assert_int_equal(answer(&unheard, RFS_ERR_NO_SESSION, 9),
			 CALL_NEEDS_NOTHING);
	assert_int_equal(unheard.err, RFS_ERR_UNKNOWN);
	assert_int_equal(answer(&refused, RFS_ERR_NO_SESSION, 10),
			 CALL_NEEDS_DISCARD);
	assert_int_equal(step(&refused), CALL_NEEDS_SESSION);
	open_session(SESSION + 1, NOW_NS);
	assert_int_equal(step(&refused), CALL_NEEDS_ANSWER);
	assert_int_equal(refused.request.session, SESSION + 1);
	assert_int_equal(refused.request.seq, 1);
}

static void a_call_waits_while_too_much_is_in_flight(void **state)
{
	struct call large, next = {.mutation = true, .request.data.len = 1};

	(void)state;
	large = (struct call){.request.data.len = INFLIGHT_BYTES_MAX};
	assert_int_equal(step(&large), CALL_NEEDS_ANSWER);
	send_call(&large);
	assert_int_equal(step(&next), CALL_NEEDS_ROOM);
	answer(&large, RFS_ERR_OK, 9);
	open_session(SESSION + 1, NOW_NS);
	assert_int_equal(step(&next), CALL_NEEDS_ANSWER);
	assert_int_equal(next.request.session, SESSION + 1);
}

static void renewals_meet_at_a_beat_of_cluster_time(void **state)
{
	struct session_lease *lease = &inflight.session;
	const int64_t beat_ns = 35 * NS_PER_SEC;

	(void)state;
	for (int64_t at_ns = 15 * NS_PER_SEC; at_ns < beat_ns;
	     at_ns += NS_PER_SEC) {
		DistributedFs__FileReply reply = {.ts_ns = at_ns +
							   5 * NS_PER_SEC};
		struct call renewal = {.reply = &reply};
		int64_t now_ns = at_ns + 123 * NS_PER_MS;

		session_lease_ask(&renewal, SESSION, at_ns);
		session_lease_granted(lease, &renewal);
		session_lease_align(lease, &renewal, at_ns);
		while (session_lease_due(lease, now_ns) == 0)
			now_ns += session_lease_tick_ns(lease, now_ns);
		assert_in_range(now_ns, beat_ns, beat_ns + NS_PER_MS);
		assert_int_equal(session_lease_valid(lease, at_ns + LIFE_NS),
				 0);
	}
}

static void a_late_renewal_does_not_extend_the_next_session(void **state)
{
	struct call renewal = {.mutation = false};

	(void)state;
	session_lease_ask(&renewal, SESSION, 2 * NOW_NS);
	open_session(SESSION + 1, NOW_NS);
	session_lease_granted(&inflight.session, &renewal);
	assert_int_equal(
		session_lease_valid(&inflight.session, LIFE_NS / 5 * 4),
		SESSION + 1);
	assert_int_equal(session_lease_valid(&inflight.session,
					     NOW_NS + LIFE_NS / 5 * 4),
			 0);
}

static void open_heir(uint64_t session)
{
	const struct session_lease previous = inflight.session;

	open_session(session, 0);
	session_lease_inherit(&inflight.session, &previous);
}

static bool passes(uint64_t fence, DistributedFs__FileOp op, bool persists)
{
	struct call call = {.request.op = op,
			    .mutation = true,
			    .persists = persists,
			    .fence = fence,
			    .deadline_ns = 3 * NOW_NS};

	if (step(&call) != CALL_NEEDS_ANSWER)
		return false;
	send_call(&call);
	answer(&call, RFS_ERR_OK, 9);
	return true;
}

static void a_fence_holds_while_all_its_locks_go_on(void **state)
{
	const DistributedFs__FileOp write = DISTRIBUTED_FS__FILE_OP__OP_WRITE;

	(void)state;
	open_heir(SESSION + 1);
	open_heir(SESSION + 2);
	assert_true(passes(SESSION, write, false));
	assert_false(passes(SESSION, write, true));
	assert_false(passes(SESSION, DISTRIBUTED_FS__FILE_OP__OP_LOCK, false));
	open_session(SESSION + 3, 0);
	assert_false(passes(SESSION + 2, write, false));
	open_heir(SESSION + 4);
	assert_false(passes(SESSION + 2, write, false));
	assert_true(passes(SESSION + 3, write, false));
}

static void locks_are_never_read_from_an_old_state(void **state)
{
	struct call read = {.request.op = DISTRIBUTED_FS__FILE_OP__OP_READ};
	struct call poll = {.request.op = DISTRIBUTED_FS__FILE_OP__OP_LOCKS};

	(void)state;
	exchange_allow_old(&read, 1000, 9);
	assert_int_equal(read.request.stale_ms, 1000);
	assert_int_equal(read.request.view, 9);
	exchange_allow_old(&poll, 1000, 9);
	assert_int_equal(poll.request.stale_ms, 0);
	assert_int_equal(poll.request.view, 0);
}

static void a_full_node_does_not_speak_for_an_earlier_attempt(void **state)
{
	struct call call;

	(void)state;
	begin(&call);
	resend_elsewhere(&call);
	answer(&call, RFS_ERR_NOSPC, 0);
	assert_int_equal(call.err, RFS_ERR_UNKNOWN);
	begin(&call);
	resend_elsewhere(&call);
	answer(&call, RFS_ERR_DQUOT, 9);
	assert_int_equal(call.err, RFS_ERR_DQUOT);
	begin(&call);
	answer(&call, RFS_ERR_NOSPC, 0);
	assert_int_equal(call.err, RFS_ERR_NOSPC);
}

static void a_lock_command_acknowledges_what_was_given_up(void **state)
{
	struct call older, lost;
	struct call reset = {
		.mutation = true, .fence = SESSION, .deadline_ns = 4 * NOW_NS};

	(void)state;
	begin(&older);
	begin(&lost);
	lost.deadline_ns = NOW_NS;
	assert_false(inflight_expire(&inflight, NOW_NS));
	assert_ptr_equal(inflight_take_ended(&inflight), &lost);
	assert_int_equal(step(&reset), CALL_NEEDS_ANSWER);
	assert_null(inflight_next_send(&inflight, NULL, NOW_NS));
	assert_true(inflight_due_ns(&inflight, INT64_MAX) > NOW_NS);
	answer(&older, RFS_ERR_OK, 9);
	send_call(&reset);
	assert_true(reset.request.acked_below > lost.request.seq);
}

static void a_slow_clock_does_not_outlast_the_session(void **state)
{
	const int64_t slow_by_ns = LIFE_NS / 11 * 2;

	(void)state;
	assert_int_equal(
		session_lease_valid(&inflight.session, LIFE_NS - slow_by_ns),
		0);
	assert_int_equal(
		session_lease_valid(&inflight.session, LIFE_NS / 4 * 3),
		SESSION);
}

static void an_eager_session_is_renewed_early(void **state)
{
	struct session_lease *lease = &inflight.session;

	(void)state;
	assert_int_equal(session_lease_due(lease, LIFE_NS / 8), 0);
	lease->is_eager = true;
	assert_int_equal(session_lease_due(lease, LIFE_NS / 9), 0);
	assert_int_equal(session_lease_due(lease, LIFE_NS / 8), SESSION);
}

static void after_a_pause_only_a_later_renewal_counts(void **state)
{
	struct session_lease *lease = &inflight.session;
	struct call earlier = {.mutation = false};
	struct call later = {.mutation = false};

	(void)state;
	session_lease_note_pauses(lease, 0, 1);
	assert_int_equal(session_lease_valid(lease, 1), SESSION);
	session_lease_ask(&earlier, SESSION, 1);
	session_lease_note_pauses(lease, NS_PER_SEC, NS_PER_SEC);
	session_lease_granted(lease, &earlier);
	assert_int_equal(session_lease_valid(lease, NS_PER_SEC), 0);
	assert_int_equal(session_lease_doubted(lease), SESSION);
	assert_int_equal(session_lease_due(lease, NS_PER_SEC), SESSION);

	session_lease_ask(&later, SESSION, NS_PER_SEC);
	session_lease_granted(lease, &later);
	session_lease_note_pauses(lease, NS_PER_SEC, 2 * NS_PER_SEC);
	assert_int_equal(session_lease_valid(lease, 2 * NS_PER_SEC), SESSION);
	assert_int_equal(session_lease_due(lease, 2 * NS_PER_SEC), 0);
}

static void only_data_gets_more_time_from_a_slow_store(void **state)
{
	struct call write, other;

	(void)state;
	begin(&write);
	write.request.data.len = inflight.call_bytes = 1;
	begin(&other);
	inflight_slowed(&inflight, NOW_NS);
	inflight_expire(&inflight, 4 * NOW_NS - 1);
	assert_ptr_equal(inflight_take_ended(&inflight), &other);
	assert_null(inflight_take_ended(&inflight));
	inflight_expire(&inflight, 4 * NOW_NS);
	assert_ptr_equal(inflight_take_ended(&inflight), &write);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_resend_keeps_its_seq_and_is_not_acknowledged),
		TEST(only_an_attempt_that_got_nowhere_starts_over),
		TEST(a_call_waits_while_too_much_is_in_flight),
		TEST(renewals_meet_at_a_beat_of_cluster_time),
		TEST(a_late_renewal_does_not_extend_the_next_session),
		TEST(a_fence_holds_while_all_its_locks_go_on),
		TEST(locks_are_never_read_from_an_old_state),
		TEST(a_full_node_does_not_speak_for_an_earlier_attempt),
		TEST(a_lock_command_acknowledges_what_was_given_up),
		TEST(a_slow_clock_does_not_outlast_the_session),
		TEST(an_eager_session_is_renewed_early),
		TEST(after_a_pause_only_a_later_renewal_counts),
		TEST(only_data_gets_more_time_from_a_slow_store),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
