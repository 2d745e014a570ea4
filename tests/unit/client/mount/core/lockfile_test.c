/* A mount's lock table against scripted answers: the order of its tasks, and
 * the cases that the simulator lacks: refusals by a node, and SQLite. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/mount/core/lockfile.h"

#define SESSION 7u

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* Step, and require this task. */
#define NEEDS(file, need)                                                      \
	assert_int_equal(lockfile_step(file, NS_PER_SEC), LOCKFILE_NEEDS_##need)

/* Step, require this call, and give it a result. */
#define CALLS(file, name, result, number)                                      \
	do {                                                                   \
		NEEDS(file, CALL);                                             \
		assert_int_equal((file)->call.op, LOCKCALL_##name);            \
		(file)->call.session = SESSION;                                \
		(file)->call.err = RFS_ERR_##result;                           \
		(file)->call.value = number;                                   \
	} while (0)

static int set_up(void **state)
{
	static struct lockfile file;

	lockfile_init(&file, 5);
	*state = &file;
	return 0;
}

static int tear_down(void **state)
{
	lockfile_fini(*state);
	return 0;
}

static void ask(struct lockfile *file, struct lockfile_request *request,
		enum lockfile_op op, uint64_t byte)
{
	*request = (struct lockfile_request){
		.op = op,
		.lock = {.owner = 1,
			 .first = byte,
			 .last = byte,
			 .exclusive = true},
		.timeout_ns = 60 * NS_PER_SEC,
	};
	DL_APPEND(file->requests, request);
	lockfile_begin_round(file);
}

static void ends_with(struct lockfile *file, enum rfs_err err)
{
	NEEDS(file, ANSWER);
	assert_int_equal(file->request->err, err);
	NEEDS(file, NOTHING);
}

static void take_under_delegation(struct lockfile *file)
{
	static struct lockfile_request request;

	ask(file, &request, LOCKFILE_TAKE, 0);
	CALLS(file, OPEN, OK, 0);
	CALLS(file, BORROW, OK, 0);
	NEEDS(file, FENCE);
	assert_int_equal(file->fence, SESSION);
	ends_with(file, RFS_ERR_OK);
}

static void a_delegation_is_written_out_before_it_is_returned(void **state)
{
	struct lockfile *file = *state;
	struct lockfile_request request = {.op = LOCKFILE_RELEASE,
					   .lock.owner = 1};

	take_under_delegation(file);
	assert_false(lockfile_is_quick(file, &request, 0));
	assert_true(lockfile_is_quick(file, &request, SESSION));
	lockfile_begin_quick(file, &request);
	NEEDS(file, NOTHING);
	assert_true(request.ended);
	assert_int_equal(file->fence, SESSION);

	file->recalled = true;
	lockfile_begin_round(file);
	CALLS(file, CONFIRM, OK, 0);
	NEEDS(file, WRITE);
	CALLS(file, RETURN, OK, 0);
	NEEDS(file, FENCE);
	assert_int_equal(file->fence, 0);
	NEEDS(file, NOTHING);
	assert_false(file->recalled);
}

static void quickly(struct lockfile *file, enum lockfile_op op, uint64_t byte)
{
	struct lockfile_request request = {
		.op = op, .lock = {.owner = 1, .first = byte, .last = byte}};

	assert_true(lockfile_is_quick(file, &request, SESSION));
	lockfile_begin_quick(file, &request);
	if (op == LOCKFILE_TAKE)
		CALLS(file, CONFIRM, OK, 0);
	NEEDS(file, NOTHING);
	assert_true(request.ended);
	assert_int_equal(request.err, RFS_ERR_OK);
}

static int64_t pause_ms(const struct lockfile *file)
{
	return (lockfile_due_raw_ns(file, NS_PER_SEC) - NS_PER_SEC) / NS_PER_MS;
}

static void only_a_file_that_is_used_again_keeps_its_delegation(void **state)
{
	struct lockfile *file = *state;
	struct lockfile_request request;

	take_under_delegation(file);
	assert_int_equal(lockfile_due_raw_ns(file, NS_PER_SEC), INT64_MAX);
	quickly(file, LOCKFILE_RELEASE, 0);
	assert_int_equal(pause_ms(file), 2);
	lockfile_begin_round(file);
	CALLS(file, CONFIRM, OK, 0);
	NEEDS(file, WRITE);
	CALLS(file, RETURN, OK, 0);
	NEEDS(file, FENCE);
	NEEDS(file, NOTHING);
	assert_false(lockfile_is_unused(file, NS_PER_SEC));
	assert_true(lockfile_is_unused(file, 2 * NS_PER_SEC));

	ask(file, &request, LOCKFILE_TAKE, 0);
	CALLS(file, CONFIRM, OK, 0);
	CALLS(file, CONFIRM, OK, 0);
	CALLS(file, BORROW, OK, 0);
	NEEDS(file, FENCE);
	ends_with(file, RFS_ERR_OK);
	quickly(file, LOCKFILE_RELEASE, 0);
	assert_int_equal(pause_ms(file), 100);
}

static void a_release_beside_other_locks_reaches_the_cluster(void **state)
{
	struct lockfile *file = *state;

	take_under_delegation(file);
	quickly(file, LOCKFILE_TAKE, 5);
	quickly(file, LOCKFILE_RELEASE, 5);
	assert_int_equal(pause_ms(file), 1000);
}

static void a_return_that_fails_is_repeated_after_a_pause(void **state)
{
	struct lockfile *file = *state;

	take_under_delegation(file);
	quickly(file, LOCKFILE_RELEASE, 0);
	lockfile_begin_round(file);
	CALLS(file, CONFIRM, CLOSED, 0);
	NEEDS(file, NOTHING);
	assert_int_equal(pause_ms(file), 1000);
}

static void lost_locks_keep_their_fence_until_they_are_released(void **state)
{
	struct lockfile *file = *state;
	struct lockfile_request request;

	take_under_delegation(file);
	ask(file, &request, LOCKFILE_TAKE, 1);
	CALLS(file, CONFIRM, NO_SESSION, 0);
	CALLS(file, OPEN, OK, 0);
	ends_with(file, RFS_ERR_IO);
	ask(file, &request, LOCKFILE_RELEASE, 0);
	NEEDS(file, WRITE);
	assert_int_equal(file->fence, SESSION);
	NEEDS(file, FENCE);
	assert_int_equal(file->fence, 0);
	ends_with(file, RFS_ERR_OK);
}

static void locks_go_on_in_the_session_that_got_them_back(void **state)
{
	struct lockfile *file = *state;

	take_under_delegation(file);
	file->heir = SESSION + 1;
	assert_int_equal(lockfile_session(file), SESSION + 1);
	file->recalled = true;
	lockfile_begin_round(file);
	CALLS(file, CONFIRM, NO_SESSION, 0);
	CALLS(file, OPEN, OK, 0);
	NEEDS(file, CALL);
	assert_int_equal(file->call.op, LOCKCALL_RESET);
	assert_int_equal(file->call.session, SESSION + 1);
	assert_int_equal(file->call.table->count, 1);
	NEEDS(file, FENCE);
	assert_int_equal(file->fence, SESSION + 1);
	assert_int_equal(file->held_in, SESSION + 1);
	assert_false(file->lost);
}

static void an_outage_after_the_session_loses_no_lock(void **state)
{
	struct lockfile *file = *state;

	take_under_delegation(file);
	file->recalled = true;
	lockfile_begin_round(file);
	CALLS(file, CONFIRM, NO_SESSION, 0);
	CALLS(file, OPEN, TIMEDOUT, 0);
	NEEDS(file, NOTHING);
	assert_false(file->lost);
	assert_int_equal(file->fence, SESSION);
	assert_int_equal(file->table.count, 1);
}

static void an_heir_of_an_earlier_outage_keeps_no_lock(void **state)
{
	struct lockfile *file = *state;
	struct lockfile_request request;

	take_under_delegation(file);
	file->heir = SESSION;
	ask(file, &request, LOCKFILE_TAKE, 1);
	CALLS(file, CONFIRM, NO_SESSION, 0);
	CALLS(file, OPEN, OK, 0);
	ends_with(file, RFS_ERR_IO);
}

static void unsent_changes_are_written_before_a_release(void **state)
{
	struct lockfile *file = *state;
	struct lockfile_request request = {
		.op = LOCKFILE_RELEASE, .lock.owner = 1, .sends_first = true};

	take_under_delegation(file);
	lockfile_begin_quick(file, &request);
	NEEDS(file, WRITE);
	assert_int_equal(file->table.count, 1);
}

/* Returns the first task of a release on a mount with unsent changes. */
static enum lockfile_need release_with_unsent(struct lockfile *file,
					      uint64_t byte)
{
	static struct lockfile_request request;

	request = (struct lockfile_request){
		.op = LOCKFILE_RELEASE,
		.lock = {.owner = 1, .first = byte, .last = byte},
		.sends_first = true};
	lockfile_begin_quick(file, &request);
	return lockfile_step(file, NS_PER_SEC);
}

static void a_wal_transaction_is_committed_when_the_lock_leaves(void **state)
{
	struct lockfile *file = *state;

	take_under_delegation(file);
	quickly(file, LOCKFILE_TAKE, 128);
	quickly(file, LOCKFILE_TAKE, 123);
	assert_int_equal(release_with_unsent(file, 123),
			 LOCKFILE_NEEDS_NOTHING);
	file->recalled = true;
	lockfile_begin_round(file);
	CALLS(file, CONFIRM, OK, 0);
	NEEDS(file, WRITE);
	CALLS(file, RETURN, OK, 0);
}

static void the_bytes_of_a_wal_transaction_alone_postpone_nothing(void **state)
{
	struct lockfile *file = *state;

	take_under_delegation(file);
	quickly(file, LOCKFILE_TAKE, 123);
	assert_int_equal(release_with_unsent(file, 123), LOCKFILE_NEEDS_WRITE);
}

static void take_beside_other_readers(struct lockfile *file)
{
	static struct lockfile_request request;

	ask(file, &request, LOCKFILE_TAKE, 5);
	request.lock.exclusive = false;
	CALLS(file, OPEN, OK, 0);
	CALLS(file, BORROW, LOCKED, 0);
	CALLS(file, SHARE, OK, 0);
	NEEDS(file, FENCE);
	ends_with(file, RFS_ERR_OK);
}

static void a_shared_delegation_grants_only_plain_shared_locks(void **state)
{
	struct lockfile *file = *state;
	struct lockfile_request request = {.lock = {.first = 128, .last = 128}};

	take_beside_other_readers(file);
	quickly(file, LOCKFILE_TAKE, 7);
	quickly(file, LOCKFILE_RELEASE, 7);
	assert_int_equal(pause_ms(file), 1000);
	assert_int_equal(lockfile_saved_mode(file), LOCKFILE_CLUSTER);
	assert_false(lockfile_is_quick(file, &request, SESSION));
	ask(file, &request, LOCKFILE_TAKE, 9);
	CALLS(file, CONFIRM, OK, 0);
	CALLS(file, CONFIRM, OK, 0);
	CALLS(file, RESET, OK, 0);
	assert_int_equal(file->call.table->count, 1);
	CALLS(file, TAKE, OK, 0);
	ends_with(file, RFS_ERR_OK);
}

static void a_writer_that_goes_on_to_read_shares_again(void **state)
{
	struct lockfile *file = *state;
	struct lockfile_request request;

	ask(file, &request, LOCKFILE_TAKE, 0);
	CALLS(file, OPEN, OK, 0);
	CALLS(file, BORROW, LOCKED, 0);
	CALLS(file, TAKE, LOCKED, 0);
	ends_with(file, RFS_ERR_LOCKED);
	for (int count = 1; count <= 8; count++) {
		ask(file, &request, LOCKFILE_TAKE, 5);
		request.lock.exclusive = false;
		CALLS(file, CONFIRM, OK, 0);
		CALLS(file, CONFIRM, OK, 0);
		if (count == 8)
			break;
		CALLS(file, TAKE, LOCKED, 0);
		ends_with(file, RFS_ERR_LOCKED);
	}
	CALLS(file, SHARE, OK, 0);
	NEEDS(file, FENCE);
	ends_with(file, RFS_ERR_OK);
}

static void a_recall_stays_until_the_shared_locks_fit(void **state)
{
	struct lockfile *file = *state;

	take_beside_other_readers(file);
	file->recalled = true;
	lockfile_begin_round(file);
	CALLS(file, CONFIRM, OK, 0);
	CALLS(file, RESET, NO_LOCKS, 0);
	NEEDS(file, NOTHING);
	assert_true(file->recalled);
	lockfile_begin_round(file);
	CALLS(file, CONFIRM, OK, 0);
	CALLS(file, RESET, OK, 0);
	NEEDS(file, NOTHING);
	assert_false(file->recalled);
}

static void a_cluster_without_shared_delegations_grants_the_lock(void **state)
{
	struct lockfile *file = *state;
	struct lockfile_request request;

	ask(file, &request, LOCKFILE_TAKE, 5);
	request.lock.exclusive = false;
	CALLS(file, OPEN, OK, 0);
	CALLS(file, BORROW, LOCKED, 0);
	CALLS(file, SHARE, NOTSUP, 0);
	CALLS(file, TAKE, OK, 0);
	NEEDS(file, FENCE);
	ends_with(file, RFS_ERR_OK);
}

static void the_next_process_fences_and_restates_its_locks(void **state)
{
	struct lockfile *file = *state;

	file->session = SESSION;
	assert_int_equal(
		locktable_take(&file->table, &(struct lock){.owner = 1}),
		RFS_ERR_OK);
	lockfile_resume(file);
	assert_int_equal(file->fence, SESSION);
	assert_int_equal(file->held_in, SESSION);
	lockfile_begin_round(file);
	CALLS(file, CONFIRM, OK, 0);
	CALLS(file, RESET, OK, 0);
	NEEDS(file, NOTHING);
	assert_int_equal(file->table.count, 1);
}

static void a_lock_that_the_node_refuses_is_an_error(void **state)
{
	struct lockfile *file = *state;
	struct lockfile_request request;

	ask(file, &request, LOCKFILE_TAKE, 0);
	CALLS(file, OPEN, OK, 0);
	CALLS(file, BORROW, NOTSUP, 0);
	CALLS(file, TAKE, NOTSUP, 0);
	ends_with(file, RFS_ERR_NOTSUP);
	assert_int_equal(file->table.count, 0);
}

static void a_refused_session_loses_no_lock(void **state)
{
	struct lockfile *file = *state;

	take_under_delegation(file);
	file->recalled = true;
	lockfile_begin_round(file);
	CALLS(file, CONFIRM, NO_SESSION, 0);
	CALLS(file, OPEN, NOSPC, 0);
	NEEDS(file, NOTHING);
	assert_false(file->lost);
}

static void ask_for_index(struct lockfile *file, uint32_t magic)
{
	static struct lockfile_request request;

	ask(file, &request, LOCKFILE_TAKE, 120);
	CALLS(file, OPEN, OK, 0);
	CALLS(file, BORROW, LOCKED, 0);
	CALLS(file, TEST, OK, 1);
	file->call.in_way = file->call.lock;
	file->call.in_way.session = SESSION + 1;
	CALLS(file, READ_MAGIC, OK, magic);
}

static void the_wal_index_of_another_mount_is_refused(void **state)
{
	struct lockfile *file = *state;

	ask_for_index(file, 3007000);
	ends_with(file, RFS_ERR_NO_LOCKS);
	assert_int_equal(file->notes, LOCKFILE_NOTE_FOREIGN_INDEX);
}

static void the_same_bytes_of_another_file_are_granted(void **state)
{
	struct lockfile *file = *state;

	ask_for_index(file, 1);
	CALLS(file, TAKE, OK, 0);
	NEEDS(file, FENCE);
	ends_with(file, RFS_ERR_OK);
}

#define LMDB_MAGIC 0xbeefc0de

static void ask_shared(struct lockfile *file, struct lockfile_request *request)
{
	ask(file, request, LOCKFILE_TAKE, 0);
	request->lock.exclusive = false;
	request->lock.owner = 2;
	request->blocks = true;
}

/* Another client has byte 0, so LMDB asks for a shared lock next. */
static void begin_join(struct lockfile *file, uint32_t magic)
{
	static struct lockfile_request request;

	ask(file, &request, LOCKFILE_TAKE, 0);
	CALLS(file, OPEN, OK, 0);
	CALLS(file, BORROW, LOCKED, 0);
	CALLS(file, TAKE, LOCKED, 0);
	ends_with(file, RFS_ERR_LOCKED);
	assert_false(lockfile_is_unused(file, NS_PER_SEC));
	ask_shared(file, &request);
	CALLS(file, CONFIRM, OK, 0);
	CALLS(file, CONFIRM, OK, 0);
	CALLS(file, READ_MAGIC, OK, magic);
}

/* That client may have died since, so its lock is not tested for. */
static void lmdb_does_not_join_another_mount(void **state)
{
	struct lockfile *file = *state;

	begin_join(file, LMDB_MAGIC);
	ends_with(file, RFS_ERR_NO_LOCKS);
	assert_int_equal(file->notes, LOCKFILE_NOTE_FOREIGN_LMDB);
}

static void lmdb_does_not_join_a_mount_that_was_making_the_file(void **state)
{
	struct lockfile *file = *state;

	begin_join(file, 0);
	CALLS(file, WAIT, OK, 0);
	CALLS(file, READ_MAGIC, OK, LMDB_MAGIC);
	CALLS(file, RELEASE, OK, 0);
	ends_with(file, RFS_ERR_NO_LOCKS);
}

static void byte_0_of_another_file_is_shared(void **state)
{
	struct lockfile *file = *state;

	begin_join(file, 1);
	CALLS(file, WAIT, OK, 0);
	CALLS(file, READ_MAGIC, OK, 1);
	NEEDS(file, FENCE);
	ends_with(file, RFS_ERR_OK);
}

static void lmdb_is_refused_without_an_earlier_attempt(void **state)
{
	struct lockfile *file = *state;
	struct lockfile_request request;

	ask_shared(file, &request);
	CALLS(file, OPEN, OK, 0);
	CALLS(file, BORROW, LOCKED, 0);
	CALLS(file, TEST, OK, 1);
	file->call.in_way = file->call.lock;
	file->call.in_way.session = SESSION + 1;
	CALLS(file, READ_MAGIC, OK, LMDB_MAGIC);
	ends_with(file, RFS_ERR_NO_LOCKS);
}

static void a_grant_that_comes_after_a_signal_is_released(void **state)
{
	struct lockfile *file = *state;
	struct lockfile_request request;

	ask(file, &request, LOCKFILE_TAKE, 0);
	request.blocks = true;
	assert_false(lockfile_signal(&request));
	CALLS(file, OPEN, OK, 0);
	CALLS(file, BORROW, LOCKED, 0);
	CALLS(file, WAIT, OK, 11);
	NEEDS(file, INTERRUPT);
	CALLS(file, CANCEL, OK, 0);
	CALLS(file, RELEASE, OK, 0);
	NEEDS(file, ANSWER);
	assert_false(lockfile_claim(&request));
	NEEDS(file, NOTHING);
}

static bool must_be_untouched(uint64_t first, uint64_t last, bool exclusive)
{
	struct lock locks[] = {
		{.first = 201, .last = 201},
		{.first = first, .last = last, .exclusive = exclusive}};
	const struct locktable table = {.locks = locks, .count = 2};

	assert_int_equal(lockfile_reclaim_op(&table, true),
			 LOCKCALL_RECLAIM_UNTOUCHED);
	return lockfile_reclaim_op(&table, false) == LOCKCALL_RECLAIM_UNTOUCHED;
}

static void the_writer_of_an_image_yields_to_any_lock(void **state)
{
	(void)state;
	assert_true(must_be_untouched(100, 101, false));
	assert_true(must_be_untouched(101, 103, false));
	assert_false(must_be_untouched(100, 100, false));
	assert_false(must_be_untouched(103, 103, false));
	assert_false(must_be_untouched(0, 101, false));
	assert_false(must_be_untouched(100, 199, false));
	assert_false(must_be_untouched(101, 101, true));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_delegation_is_written_out_before_it_is_returned),
		TEST(only_a_file_that_is_used_again_keeps_its_delegation),
		TEST(a_release_beside_other_locks_reaches_the_cluster),
		TEST(a_return_that_fails_is_repeated_after_a_pause),
		TEST(lost_locks_keep_their_fence_until_they_are_released),
		TEST(locks_go_on_in_the_session_that_got_them_back),
		TEST(an_outage_after_the_session_loses_no_lock),
		TEST(an_heir_of_an_earlier_outage_keeps_no_lock),
		TEST(the_writer_of_an_image_yields_to_any_lock),
		TEST(unsent_changes_are_written_before_a_release),
		TEST(a_wal_transaction_is_committed_when_the_lock_leaves),
		TEST(the_bytes_of_a_wal_transaction_alone_postpone_nothing),
		TEST(a_shared_delegation_grants_only_plain_shared_locks),
		TEST(a_writer_that_goes_on_to_read_shares_again),
		TEST(a_recall_stays_until_the_shared_locks_fit),
		TEST(a_cluster_without_shared_delegations_grants_the_lock),
		TEST(the_next_process_fences_and_restates_its_locks),
		TEST(a_lock_that_the_node_refuses_is_an_error),
		TEST(a_refused_session_loses_no_lock),
		TEST(the_wal_index_of_another_mount_is_refused),
		TEST(the_same_bytes_of_another_file_are_granted),
		TEST(lmdb_does_not_join_another_mount),
		TEST(lmdb_does_not_join_a_mount_that_was_making_the_file),
		TEST(byte_0_of_another_file_is_shared),
		TEST(lmdb_is_refused_without_an_earlier_attempt),
		TEST(a_grant_that_comes_after_a_signal_is_released),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
