/* Sessions of one node share the entries that keep them alive. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "proto/request_fields.h"
#include "storaged/core/session/orphan_acks.h"
#include "storaged/core/session/session_record.h"
#include "storaged/disk/state.h"
#include "tests/unit/storaged/trio.h"

#define OP(name)   DISTRIBUTED_FS__FILE_OP__OP_##name
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define SESSIONS   10

static uint64_t sessions[SESSIONS];

static DistributedFs__FileRequest *request_of(DistributedFs__FileOp op,
					      uint64_t session)
{
	static DistributedFs__FileRequest request;

	distributed_fs__file_request__init(&request);
	request.op = op;
	request.session = session;
	return &request;
}

/* After the renewal of the trio's own session, no other one is alone. */
static int set_up(void **state)
{
	struct trio *trio = *state = trio_new(1);

	trio->is_pipelined = true;
	for (int i = 0; i < SESSIONS; i++) {
		DistributedFs__FileRequest *open =
			request_of(OP(OPEN_SESSION), 0);

		open->flags = DISTRIBUTED_FS__SESSION_FLAG__SESSION_KEEPS_FILES;
		assert_int_equal(trio_ask(trio, 1, open), RFS_ERR_OK);
		sessions[i] = trio->reply->session;
	}
	return (int)trio_ask(trio, 1,
			     request_of(OP(RENEW_SESSION), trio->session));
}

static int tear_down(void **state)
{
	trio_free(*state);
	return 0;
}

static bool is_last_answered(struct trio *trio)
{
	return trio->reply && trio->reply->id == trio->next_id;
}

static void one_entry_serves_those_who_asked_and_no_others(void **state)
{
	struct trio *trio = *state;
	const uint64_t index = trio->last_index;
	DistributedFs__FileRequest *settle =
		request_of(OP(SETTLE), sessions[0]);
	struct session session;
	uint64_t settled;
	struct kv kv;

	request_set_settled_index(settle, index);
	trio_send(trio, 1, settle);
	for (int i = 2; i < SESSIONS; i++)
		trio_send(trio, 1, request_of(OP(RENEW_SESSION), sessions[i]));
	trio_until(trio, is_last_answered);
	assert_int_equal(trio->reply->err, RFS_ERR_OK);
	assert_int_equal(trio->last_index, index + 1);
	assert_int_equal(state_begin_read(trio->nodes[0].s.state, &kv),
			 RFS_ERR_OK);
	for (int i = 0; i < SESSIONS; i++) {
		assert_int_equal(sessions_load(&kv, sessions[i], &session),
				 RFS_ERR_OK);
		assert_int_equal(session.renewed_ts_ns > session.opened_ts_ns,
				 i >= 2);
		assert_int_equal(
			orphan_acks_settled(&kv, sessions[i], &settled),
			RFS_ERR_OK);
		assert_int_equal(settled, i == 0 ? index : sessions[i]);
	}
	state_end_read(trio->nodes[0].s.state, &kv);
}

static void a_session_that_ends_during_the_wait_is_refused(void **state)
{
	struct trio *trio = *state;

	trio_send(trio, 1, request_of(OP(RENEW_SESSION), sessions[0]));
	trio_send(trio, 1, request_of(OP(CLOSE_SESSION), sessions[1]));
	trio_send(trio, 1, request_of(OP(RENEW_SESSION), sessions[1]));
	trio_until(trio, is_last_answered);
	assert_int_equal(trio->reply->err, RFS_ERR_NO_SESSION);
}

static void a_node_stops_while_a_renewal_waits(void **state)
{
	struct trio *trio = *state;

	trio_send(trio, 1, request_of(OP(RENEW_SESSION), sessions[0]));
	assert_int_equal(trio_find(trio, 1, "absent"), 0);
	trio_stop(trio, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(one_entry_serves_those_who_asked_and_no_others),
		TEST(a_session_that_ends_during_the_wait_is_refused),
		TEST(a_node_stops_while_a_renewal_waits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
