/* Which time of an upload counts against the limits of calls, and what a stop
 * or a holder does to calls. */
#include "client/lib/core/inflight.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "common/units.h"

/* The queue is seen once a second. Returns the seconds that do not count. */
static int64_t excused_s(const size_t *queued_bytes, size_t count)
{
	struct inflight inflight;

	inflight_init(&inflight, 1, true);
	for (size_t i = 0; i < count; i++)
		inflight_note_queue(&inflight, queued_bytes[i],
				    (int64_t)(i + 1) * NS_PER_SEC);
	return inflight.slowed_ns / NS_PER_SEC;
}

static void pauses_of_a_lossy_link_do_not_add_up(void **state)
{
	(void)state;
	assert_int_equal(excused_s((size_t[]){9, 9, 8, 8, 9, 7}, 6), 5);
}

static void a_pause_counts_until_it_ends(void **state)
{
	(void)state;
	assert_int_equal(excused_s((size_t[]){9, 8, 8, 8, 8}, 5), 1);
}

static void time_between_uploads_counts(void **state)
{
	(void)state;
	assert_int_equal(excused_s((size_t[]){9, 0, 0, 9, 8}, 5), 1);
}

static void only_the_time_inside_a_reply_is_excused(void **state)
{
	struct inflight inflight;

	(void)state;
	inflight_init(&inflight, 1, true);
	inflight_note_download(&inflight, true, 1 * NS_PER_SEC);
	inflight_note_download(&inflight, false, 3 * NS_PER_SEC);
	inflight_note_download(&inflight, true, 7 * NS_PER_SEC);
	inflight_note_download(&inflight, true, 60 * NS_PER_SEC);
	assert_int_equal(inflight.slowed_ns, 2 * NS_PER_SEC);
}

static void send_now(struct inflight *inflight, struct call *call, int64_t at_s)
{
	assert_ptr_equal(inflight_next_send(inflight, NULL, at_s * NS_PER_SEC),
			 call);
	inflight_wrote(inflight, false, true, at_s * NS_PER_SEC);
}

static void begin(struct inflight *inflight, struct call *call)
{
	inflight_init(inflight, 3, true);
	inflight_connected(inflight, 0);
	inflight_add(inflight, call, NS_PER_SEC);
	send_now(inflight, call, 1);
}

static void a_renewal_does_not_end_an_upload_in_a_pause(void **state)
{
	struct call renewal = {.deadline_ns = 3 * NS_PER_SEC};
	struct inflight inflight;

	(void)state;
	begin(&inflight, &renewal);
	inflight_note_queue(&inflight, 9, NS_PER_SEC);
	assert_false(inflight_must_leave(&inflight, 3 * NS_PER_SEC));
	inflight_note_delivery(&inflight, 3 * NS_PER_SEC);
	assert_false(inflight_must_leave(&inflight, 7 * NS_PER_SEC));
	assert_true(inflight_must_leave(&inflight, 8 * NS_PER_SEC));
	assert_false(inflight_is_stalled(&inflight, 7 * NS_PER_SEC));
	assert_true(inflight_is_stalled(&inflight, 8 * NS_PER_SEC));
	inflight.is_window_shut = true;
	assert_true(inflight_must_leave(&inflight, 5 * NS_PER_SEC));
}

static DistributedFs__FileReply held = {.err = RFS_ERR_BUSY,
					.awaits_holder = true};

static bool answer(struct inflight *inflight, struct call *call,
		   DistributedFs__FileReply *reply, int64_t at_s)
{
	call->reply = reply;
	return inflight_answered(inflight, call, at_s * NS_PER_SEC);
}

static void a_change_gives_way_to_a_slow_holder(void **state)
{
	struct call call = {.mutation = true,
			    .deadline_ns = 30 * NS_PER_SEC,
			    .gives_way_ns = 3 * NS_PER_SEC};
	struct inflight inflight;

	(void)state;
	begin(&inflight, &call);
	assert_false(answer(&inflight, &call, &held, 1));
	inflight_heard(&inflight, NS_PER_SEC);
	assert_false(inflight_must_leave(&inflight, 3 * NS_PER_SEC));
	send_now(&inflight, &call, 3);
	assert_true(answer(&inflight, &call, &held, 3));
	assert_true(call.has_given_way);
	assert_int_equal(call.err, RFS_ERR_TIMEDOUT);
}

/* A lost attempt of a read has no effect, so it needs no probe. */
static void readers_give_way_soon_once_one_has(void **state)
{
	struct call first = {.deadline_ns = 30 * NS_PER_SEC,
			     .gives_way_ns = 2 * NS_PER_SEC};
	struct call second = {.deadline_ns = 30 * NS_PER_SEC,
			      .gives_way_ns = 4 * NS_PER_SEC};
	struct inflight inflight;

	(void)state;
	begin(&inflight, &first);
	inflight_link_lost(&inflight, NS_PER_SEC);
	inflight_connected(&inflight, 1);
	send_now(&inflight, &first, 2);
	assert_true(answer(&inflight, &first, &held, 2));
	assert_true(first.has_given_way);
	inflight_add(&inflight, &second, 2 * NS_PER_SEC);
	send_now(&inflight, &second, 2);
	assert_false(answer(&inflight, &second, &held, 2));
	send_now(&inflight, &second, 3);
	assert_true(answer(&inflight, &second, &held, 3));
	assert_true(second.has_given_way);
}

/* The first attempt may still arrive. Returns whether the probe's answer ends
 * the call. */
static bool withdraw(struct call *call, enum rfs_err probe_err)
{
	static DistributedFs__FileReply recorded = {.raft_index = 7};
	struct inflight inflight;

	*call = (struct call){.mutation = true,
			      .deadline_ns = 30 * NS_PER_SEC,
			      .gives_way_ns = 1};
	begin(&inflight, call);
	inflight_link_lost(&inflight, NS_PER_SEC);
	inflight_connected(&inflight, 1);
	send_now(&inflight, call, 2);
	assert_false(answer(&inflight, call, &held, 2));
	assert_true(call->is_withdrawn);
	send_now(&inflight, call, 3);
	recorded.err = probe_err;
	return answer(&inflight, call, &recorded, 3);
}

static void a_change_gives_way_only_if_it_cannot_happen(void **state)
{
	struct call call;

	(void)state;
	assert_true(withdraw(&call, RFS_ERR_INVALID));
	assert_true(call.has_given_way && !call.maybe_done);
	assert_false(withdraw(&call, RFS_ERR_OK));
	assert_false(call.has_given_way || call.is_withdrawn);
}

static void a_wait_for_a_holder_has_a_known_outcome_at_its_limit(void **state)
{
	struct call call = {.mutation = true, .deadline_ns = 7 * NS_PER_SEC};
	struct inflight inflight;

	(void)state;
	begin(&inflight, &call);
	assert_false(answer(&inflight, &call, &held, 3));
	assert_null(inflight_next_send(&inflight, NULL, 4 * NS_PER_SEC - 1));
	send_now(&inflight, &call, 4);
	assert_false(answer(&inflight, &call, &held, 4));
	assert_null(inflight_next_send(&inflight, NULL, 6 * NS_PER_SEC));
	assert_false(inflight_expire(&inflight, 7 * NS_PER_SEC));
	assert_int_equal(call.err, RFS_ERR_BUSY);
}

static void a_stop_ends_all_calls_but_those_for_the_status(void **state)
{
	struct call sent = {.mutation = true}, unsent = {.mutation = true};
	struct call report = {.is_for_status = true};
	struct inflight inflight;

	(void)state;
	inflight_init(&inflight, 1, true);
	inflight_connected(&inflight, 0);
	inflight_add(&inflight, &sent, 0);
	inflight_add(&inflight, &unsent, 0);
	inflight_add(&inflight, &report, 0);
	assert_ptr_equal(inflight_next_send(&inflight, NULL, 0), &sent);
	assert_true(inflight_stop(&inflight, "why"));
	assert_int_equal(sent.err, RFS_ERR_UNKNOWN);
	assert_int_equal(unsent.err, RFS_ERR_NOT_OWNER);
	assert_int_equal(report.state, CALL_WAITING);
}

static void a_stopped_client_can_only_end_its_session(void **state)
{
	struct call read = {.request.op = DISTRIBUTED_FS__FILE_OP__OP_READ};
	struct call end = {.request.op =
				   DISTRIBUTED_FS__FILE_OP__OP_CLOSE_SESSION};
	struct inflight inflight;

	(void)state;
	inflight_init(&inflight, 1, true);
	assert_false(inflight_stop(&inflight, "why"));
	assert_false(inflight_has_room(&inflight, &read));
	assert_true(inflight_has_room(&inflight, &end));
}

static void a_majority_that_catches_up_moves_default_limits(void **state)
{
	const DistributedFs__FileReply notice = {.paused_ms = 5000};
	struct call patient = {.deadline_ns = 3 * NS_PER_SEC,
			       .is_patient = true};
	struct call brief = {.deadline_ns = 3 * NS_PER_SEC};
	struct inflight inflight;

	(void)state;
	begin(&inflight, &patient);
	inflight_add(&inflight, &brief, NS_PER_SEC);
	inflight_take_notice(&inflight, &notice);
	assert_false(inflight_expire(&inflight, 7 * NS_PER_SEC));
	assert_int_equal(brief.state, CALL_DONE);
	assert_int_equal(patient.state, CALL_SENT);
	assert_int_equal(inflight_excused_ns(&inflight, true), 5 * NS_PER_SEC);
	assert_int_equal(inflight_excused_ns(&inflight, false), 0);

	inflight.has_chosen_limit = true;
	inflight_take_notice(&inflight, &notice);
	assert_false(inflight_expire(&inflight, 8 * NS_PER_SEC));
	assert_int_equal(patient.err, RFS_ERR_TIMEDOUT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_majority_that_catches_up_moves_default_limits),
		cmocka_unit_test(pauses_of_a_lossy_link_do_not_add_up),
		cmocka_unit_test(a_pause_counts_until_it_ends),
		cmocka_unit_test(time_between_uploads_counts),
		cmocka_unit_test(only_the_time_inside_a_reply_is_excused),
		cmocka_unit_test(
			a_stop_ends_all_calls_but_those_for_the_status),
		cmocka_unit_test(a_renewal_does_not_end_an_upload_in_a_pause),
		cmocka_unit_test(a_change_gives_way_to_a_slow_holder),
		cmocka_unit_test(readers_give_way_soon_once_one_has),
		cmocka_unit_test(a_change_gives_way_only_if_it_cannot_happen),
		cmocka_unit_test(
			a_wait_for_a_holder_has_a_known_outcome_at_its_limit),
		cmocka_unit_test(a_stopped_client_can_only_end_its_session),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
