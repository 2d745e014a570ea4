/* Which time of an upload counts against the limits of calls, and what a stop
 * does to calls. */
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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pauses_of_a_lossy_link_do_not_add_up),
		cmocka_unit_test(a_pause_counts_until_it_ends),
		cmocka_unit_test(time_between_uploads_counts),
		cmocka_unit_test(only_the_time_inside_a_reply_is_excused),
		cmocka_unit_test(
			a_stop_ends_all_calls_but_those_for_the_status),
		cmocka_unit_test(a_stopped_client_can_only_end_its_session),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
