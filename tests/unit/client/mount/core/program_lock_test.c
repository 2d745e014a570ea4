/* Rule F54: the cost of opening executable files, and when a mount gives up. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <fcntl.h>

#include "client/mount/core/program_lock.h"
#include "common/pastino.h"

#define SESSION 7u
#define NOW_NS	(100 * NS_PER_SEC)

/* Sends one command at this time, and returns its flags in *flags. */
static enum program_verdict command(struct program_lock *lock, int64_t now_ns,
				    enum rfs_err err, uint64_t value,
				    uint32_t *flags)
{
	DistributedFs__FileRequest request = {.flags = 0};

	program_lock_ask(lock, program_lock_use(lock), now_ns, &request);
	*flags = request.flags;
	return program_lock_answered(lock, err, value, SESSION, now_ns);
}

static struct program_lock running(void)
{
	struct program_lock lock = {.latest = PROGRAM_UNUSED};
	uint32_t flags;

	program_lock_begin(&lock, PROGRAM_RUNS, NOW_NS);
	assert_int_equal(command(&lock, NOW_NS, RFS_ERR_OK, 0, &flags),
			 PROGRAM_GRANTED);
	return lock;
}

static void only_programs_and_their_writers_need_a_lock(void **state)
{
	(void)state;
	assert_int_equal(program_use_of(5, PROGRAM_OPEN_FOR_EXEC, true),
			 PROGRAM_RUNS);
	assert_int_equal(program_use_of(5, O_RDWR, true), PROGRAM_WRITES);
	assert_int_equal(program_use_of(5, O_RDONLY | O_TRUNC, true),
			 PROGRAM_WRITES);
	assert_int_equal(program_use_of(5, O_RDONLY, true), PROGRAM_UNUSED);
	assert_int_equal(program_use_of(5, O_WRONLY, false), PROGRAM_UNUSED);
	assert_int_equal(
		program_use_of(pastino_make(1, 5), PROGRAM_OPEN_FOR_EXEC, true),
		PROGRAM_UNUSED);
}

static void a_lock_serves_later_uses_in_its_session(void **state)
{
	struct program_lock lock = running();
	struct program_pace pace = {0};

	(void)state;
	program_lock_end(&lock, PROGRAM_RUNS, NOW_NS);
	assert_int_equal(program_lock_release_raw_ns(&lock, NOW_NS),
			 NOW_NS + PROGRAM_KEEP_NS);
	assert_int_equal(program_lock_plan(&lock, &pace, PROGRAM_RUNS, SESSION,
					   false, NOW_NS),
			 PROGRAM_GO_ON);
	assert_int_equal(program_lock_plan(&lock, &pace, PROGRAM_WRITES,
					   SESSION, false, NOW_NS),
			 PROGRAM_TAKE);
	program_lock_begin(&lock, PROGRAM_RUNS, NOW_NS);
	assert_int_equal(program_lock_take_raw_ns(&lock, SESSION), INT64_MAX);
	assert_int_equal(program_lock_take_raw_ns(&lock, SESSION + 1),
			 NOW_NS + PROGRAM_DEFER_NS);
}

static void only_a_few_opens_in_a_row_wait_for_a_commit(void **state)
{
	struct program_lock lock = {.latest = PROGRAM_UNUSED};
	struct program_pace pace = {0};
	unsigned int waits = 0;

	(void)state;
	for (int64_t ms = 0; ms <= 2000; ms++)
		waits += program_lock_plan(&lock, &pace, PROGRAM_RUNS, SESSION,
					   false, NOW_NS + ms * NS_PER_MS) ==
			 PROGRAM_TAKE;
	assert_int_equal(waits, PROGRAM_WAITS_MAX + 2);
}

static void no_open_waits_for_an_unsent_file_or_in_an_outage(void **state)
{
	struct program_lock lock = {.latest = PROGRAM_UNUSED};
	struct program_pace pace = {0};

	(void)state;
	assert_int_equal(program_lock_plan(&lock, &pace, PROGRAM_RUNS, SESSION,
					   true, NOW_NS),
			 PROGRAM_GO_ON);
	program_pace_note(&pace, RFS_ERR_TIMEDOUT, NOW_NS);
	assert_int_equal(program_lock_plan(&lock, &pace, PROGRAM_RUNS, SESSION,
					   false, NOW_NS),
			 PROGRAM_GO_ON);
}

static void a_wanted_lock_is_confirmed_only_while_it_is_used(void **state)
{
	struct program_lock lock = running();

	(void)state;
	lock.is_wanted = true;
	assert_true(program_lock_take_raw_ns(&lock, SESSION) <= NOW_NS);
	assert_int_equal(program_lock_release_raw_ns(&lock, NOW_NS), INT64_MAX);
	program_lock_end(&lock, PROGRAM_RUNS, NOW_NS);
	assert_int_equal(program_lock_take_raw_ns(&lock, SESSION), INT64_MAX);
	assert_int_equal(program_lock_release_raw_ns(&lock, NOW_NS), NOW_NS);
	program_lock_release(&lock);
	program_lock_released(&lock, RFS_ERR_OK, NOW_NS);
	assert_true(program_lock_is_unused(&lock));
}

static void a_refusal_counts_the_second_time(void **state)
{
	struct program_lock lock = {.latest = PROGRAM_UNUSED};
	uint32_t flags;

	(void)state;
	program_lock_begin(&lock, PROGRAM_WRITES, NOW_NS);
	assert_int_equal(command(&lock, NOW_NS, RFS_ERR_OK, 40, &flags),
			 PROGRAM_AGAIN);
	assert_int_equal(command(&lock, NOW_NS, RFS_ERR_LOCKED, 0, &flags),
			 PROGRAM_AGAIN);
	assert_int_equal(lock.attempt.asked_index, 0);
	assert_int_equal(command(&lock, NOW_NS, RFS_ERR_OK, 50, &flags),
			 PROGRAM_AGAIN);
	assert_int_equal(command(&lock, NOW_NS, RFS_ERR_LOCKED, 0, &flags),
			 PROGRAM_REFUSED);
}

static void a_silent_host_costs_a_few_commands(void **state)
{
	struct program_lock lock = {.latest = PROGRAM_UNUSED};
	int64_t now_ns = NOW_NS;
	uint32_t flags = 0, count = 0;

	(void)state;
	program_lock_begin(&lock, PROGRAM_WRITES, NOW_NS);
	for (; !(flags & COMMAND_PROGRAM_BREAKS); now_ns = lock.take_raw_ns) {
		assert_in_range(++count, 1, 12);
		(void)command(&lock, now_ns, RFS_ERR_OK, 40 + count, &flags);
	}
	assert_int_equal(now_ns, NOW_NS + PROGRAM_SILENCE_NS);
}

static void a_cluster_without_such_locks_fails_no_open(void **state)
{
	struct program_lock lock = {.latest = PROGRAM_UNUSED};
	uint32_t flags;

	(void)state;
	program_lock_begin(&lock, PROGRAM_RUNS, NOW_NS);
	assert_int_equal(command(&lock, NOW_NS, RFS_ERR_NOTSUP, 0, &flags),
			 PROGRAM_FAILED);
	program_lock_end(&lock, PROGRAM_RUNS, NOW_NS);
	assert_true(program_lock_is_unused(&lock));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_programs_and_their_writers_need_a_lock),
		cmocka_unit_test(a_lock_serves_later_uses_in_its_session),
		cmocka_unit_test(only_a_few_opens_in_a_row_wait_for_a_commit),
		cmocka_unit_test(
			no_open_waits_for_an_unsent_file_or_in_an_outage),
		cmocka_unit_test(
			a_wanted_lock_is_confirmed_only_while_it_is_used),
		cmocka_unit_test(a_refusal_counts_the_second_time),
		cmocka_unit_test(a_silent_host_costs_a_few_commands),
		cmocka_unit_test(a_cluster_without_such_locks_fails_no_open),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
