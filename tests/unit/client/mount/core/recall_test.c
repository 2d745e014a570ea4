/* The poll for recalls of all kinds, and the pauses around it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/mount/core/recall.h"
#include "common/check.h"

#define OP(name)  DISTRIBUTED_FS__FILE_OP__OP_##name
#define BIT(kind) (1u << RECALL_##kind)
#define NOW_NS	  NS_PER_SEC

static struct recall_polls all;
static struct call calls[RECALL_POLLS_MAX];
static struct recall_notice heard;

static int next(unsigned int wanted)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	const int index = recall_polls_next(&all, wanted, &request);

	if (index >= 0)
		calls[index].request = request;
	return index;
}

static int expect_poll(unsigned int wanted, DistributedFs__FileOp op,
		       uint32_t flags)
{
	const int index = next(wanted);

	CHECK(index >= 0);
	assert_int_equal(calls[index].request.op, op);
	assert_int_equal(calls[index].request.flags, flags);
	return index;
}

#define END(index, ...) end(index, (DistributedFs__FileReply){__VA_ARGS__})
static enum recall_kind end(int index, DistributedFs__FileReply reply)
{
	const struct call call = {.request = calls[index].request,
				  .err = (enum rfs_err)reply.err,
				  .reply = &reply};

	return recall_polls_ended(&all, index, &call, NOW_NS, &heard);
}

static void a_poll_for_locks_goes_on_after_the_last_event(void **state)
{
	(void)state;
	recall_polls_init(&all);
	for (int i = 0; i < 2; i++) {
		END(next(BIT(LOCKS)), .recall_kinds = BIT(LOCKS),
		    .locks_ino = 5, .raft_index = 40);
		assert_int_equal(heard.object, 5);
		assert_false(heard.recalled);
		assert_int_equal(all.paused_until_ns[RECALL_LOCKS], NOW_NS);
	}
	END(next(BIT(LOCKS)), .err = RFS_ERR_CLOSED);
	assert_true(all.paused_until_ns[RECALL_LOCKS] > NOW_NS);
	assert_int_equal(heard.object, 0);
	const int poll = expect_poll(BIT(LOCKS), OP(RECALLS), BIT(LOCKS));

	assert_int_equal(calls[poll].request.cookie, 40);
}

static void only_a_repeated_recall_is_followed_by_a_pause(void **state)
{
	(void)state;
	recall_polls_init(&all);
	for (unsigned int kind = RECALL_LOCKS; kind <= RECALL_HOLDS; kind++) {
		for (int is_repeated = 0; is_repeated < 2; is_repeated++) {
			END(next(1u << kind), .recall_kinds = 1u << kind,
			    .locks_ino = 5, .locks_lent = true, .value = 9);
			assert_true(heard.recalled);
			assert_int_equal(heard.object,
					 kind == RECALL_HOLDS ? 9 : 5);
			assert_int_equal(all.paused_until_ns[kind] > NOW_NS,
					 is_repeated);
		}
	}
}

static void a_repeated_recall_pauses_only_its_own_kind(void **state)
{
	const unsigned int both = BIT(LOCKS) | BIT(HOLDS);

	(void)state;
	recall_polls_init(&all);
	END(expect_poll(both, OP(RECALLS), both), .recall_kinds = both,
	    .raft_index = 40);
	for (int i = 0; i < 2; i++) {
		const int poll = expect_poll(both, OP(RECALLS), both);

		assert_int_equal(calls[poll].request.cookie, 40);
		assert_int_equal(next(both), -1);
		assert_int_equal(
			END(poll, .recall_kinds = BIT(HOLDS), .value = 9),
			RECALL_HOLDS);
		assert_int_equal(heard.object, 9);
	}
	assert_true(all.paused_until_ns[RECALL_HOLDS] > NOW_NS);
	assert_true(all.paused_until_ns[RECALL_LOCKS] <= NOW_NS);
}

static void a_new_kind_replaces_the_poll_and_no_event_is_lost(void **state)
{
	const unsigned int both = BIT(LOCKS) | BIT(LEASE);

	(void)state;
	recall_polls_init(&all);
	const int first = expect_poll(BIT(LOCKS), OP(RECALLS), BIT(LOCKS));
	const int second = expect_poll(BIT(LEASE), OP(RECALLS), both);

	END(first, .recall_kinds = BIT(LOCKS), .locks_ino = 5,
	    .raft_index = 40);
	assert_int_equal(heard.object, 0);
	assert_int_equal(next(both), -1);
	END(second, .recall_kinds = BIT(LEASE), .value = 9);
	const int third = expect_poll(both, OP(RECALLS), both);

	assert_int_equal(calls[third].request.cookie, 0);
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
		cmocka_unit_test(a_repeated_recall_pauses_only_its_own_kind),
		cmocka_unit_test(
			a_new_kind_replaces_the_poll_and_no_event_is_lost),
		cmocka_unit_test(a_poll_for_locks_goes_on_after_the_last_event),
		cmocka_unit_test(only_a_repeated_recall_is_followed_by_a_pause),
		cmocka_unit_test(the_pause_doubles_until_a_delegation_lasts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
