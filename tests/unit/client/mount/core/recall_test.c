/* The poll for recalls of both kinds, and the pauses around it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/mount/core/recall.h"

static DistributedFs__FileRequest request_of(const struct recall *recall)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	recall_request(recall, &request);
	assert_int_equal(request.op, DISTRIBUTED_FS__FILE_OP__OP_LOCK_EVENTS);
	return request;
}

static void a_poll_for_locks_goes_on_after_the_last_event(void **state)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	struct recall recall = {.kind = RECALL_LOCKS};
	struct recall_notice notice;

	(void)state;
	reply.locks_ino = 5;
	reply.raft_index = 40;
	assert_int_equal(recall_heard(&recall, RFS_ERR_OK, &reply, &notice), 0);
	assert_int_equal(notice.object, 5);
	assert_false(notice.recalled);
	assert_int_equal(recall_heard(&recall, RFS_ERR_OK, &reply, &notice), 0);
	assert_true(recall_heard(&recall, RFS_ERR_CLOSED, NULL, &notice) > 0);
	assert_int_equal(notice.object, 0);
	assert_int_equal(request_of(&recall).cookie, 40);
	assert_int_equal(request_of(&recall).flags, 0);
}

static void only_a_repeated_recall_is_followed_by_a_pause(void **state)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	struct recall_notice notice;

	(void)state;
	reply.locks_ino = 5;
	reply.locks_lent = true;
	reply.value = 9;
	for (int holds = 0; holds < 2; holds++) {
		struct recall recall = {.kind = holds ? RECALL_HOLDS
						      : RECALL_LOCKS};

		assert_int_equal(request_of(&recall).flags, holds);
		assert_int_equal(
			recall_heard(&recall, RFS_ERR_OK, &reply, &notice), 0);
		assert_true(notice.recalled);
		assert_int_equal(notice.object, holds ? 9 : 5);
		assert_true(recall_heard(&recall, RFS_ERR_OK, &reply, &notice) >
			    0);
		assert_true(notice.recalled);
	}
}

static void the_pause_doubles_until_a_delegation_lasts(void **state)
{
	struct recall_pause pause = {.min_ns = 10, .max_ns = 35};

	(void)state;
	assert_int_equal(recall_pause_ns(&pause, 1), 10);
	assert_int_equal(recall_pause_ns(&pause, 1), 20);
	assert_int_equal(recall_pause_ns(&pause, 35), 35);
	assert_int_equal(recall_pause_ns(&pause, 36), 10);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_poll_for_locks_goes_on_after_the_last_event),
		cmocka_unit_test(only_a_repeated_recall_is_followed_by_a_pause),
		cmocka_unit_test(the_pause_doubles_until_a_delegation_lasts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
