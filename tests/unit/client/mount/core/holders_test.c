/* Which changes a lock binds to its session, and which a lost lock stops. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>

#include "client/mount/core/holders.h"

enum { SESSION = 50, HOLDER = 100, CHILD, STRANGER, SERVER };
/* Handles: none, one from before the loss of the lock, and a later one. */
enum { BY_NAME = 0, OLD = 7, NEW = 8 };

static struct holders *holders;

static bool works_for(int32_t process, const struct holder *holder)
{
	return process == CHILD && holder->process != STRANGER;
}

static bool is_file_server(int32_t process)
{
	return process == SERVER;
}

static uint64_t fence_of(int32_t process, uint64_t handle)
{
	static const struct holders_kin kin = {works_for, is_file_server};

	return holders_fence(
		holders, &kin,
		&(struct holders_change){.process = process,
					 .handle = handle,
					 .opener = process,
					 .is_repeatable = handle == BY_NAME});
}

static int set_up(void **state)
{
	(void)state;
	holders = calloc(1, sizeof(*holders));
	return holders == NULL;
}

static int tear_down(void **state)
{
	(void)state;
	free(holders);
	return 0;
}

static void a_lock_binds_the_changes_of_its_job(void **state)
{
	struct holder *holder = holders_add(holders, SESSION, HOLDER, 0);

	(void)state;
	assert_int_equal(fence_of(HOLDER, OLD), SESSION);
	assert_int_equal(fence_of(CHILD, OLD), SESSION);
	assert_int_equal(fence_of(CHILD, BY_NAME), SESSION);
	assert_int_equal(fence_of(STRANGER, OLD), 0);
	holders_release(holders, holder);
	assert_int_equal(fence_of(HOLDER, OLD), 0);
	assert_int_equal(fence_of(CHILD, BY_NAME), 0);
}

static void a_lost_lock_stops_its_job_until_the_release(void **state)
{
	struct holder *holder = holders_add(holders, SESSION, HOLDER, 0);
	const uint64_t handles[] = {BY_NAME, OLD, NEW};

	(void)state;
	holders_lose(holder, OLD);
	for (size_t i = 0; i < 3; i++) {
		assert_int_equal(fence_of(HOLDER, handles[i]), HOLDERS_STOPPED);
		assert_int_equal(fence_of(CHILD, handles[i]), HOLDERS_STOPPED);
		assert_int_equal(fence_of(STRANGER, handles[i]), 0);
	}
	holders_release(holders, holder);
	assert_int_equal(fence_of(HOLDER, OLD), HOLDERS_STALE);
	assert_int_equal(fence_of(HOLDER, NEW), 0);
	assert_int_equal(fence_of(HOLDER, BY_NAME), 0);
	assert_int_equal(fence_of(CHILD, OLD), 0);
}

static void a_new_lock_does_not_end_the_stop(void **state)
{
	(void)state;
	assert_non_null(holders_add(holders, SESSION + 1, HOLDER, 0));
	holders_lose(holders_add(holders, SESSION, HOLDER, 0), OLD);
	assert_int_equal(fence_of(HOLDER, NEW), HOLDERS_STOPPED);
	assert_int_equal(fence_of(STRANGER, BY_NAME), SESSION + 1);
}

static void a_file_server_loses_only_its_old_descriptions(void **state)
{
	(void)state;
	holders_lose(holders_add(holders, SESSION, SERVER, 0), OLD);
	assert_int_equal(fence_of(SERVER, OLD), HOLDERS_STALE);
	assert_int_equal(fence_of(SERVER, NEW), 0);
	assert_int_equal(fence_of(SERVER, BY_NAME), 0);
	assert_int_equal(fence_of(CHILD, BY_NAME), 0);
}

int main(void)
{
#define TEST(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(a_lock_binds_the_changes_of_its_job),
		TEST(a_lost_lock_stops_its_job_until_the_release),
		TEST(a_new_lock_does_not_end_the_stop),
		TEST(a_file_server_loses_only_its_old_descriptions),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
