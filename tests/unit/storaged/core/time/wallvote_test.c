/* Which wall clocks move file time, and what the log entry does. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "storaged/core/time/wallvote.h"
#include "tests/unit/storaged/testfs.h"

#define HOUR_NS (3600 * NS_PER_SEC)

static struct wallvote at(int64_t shift_ns)
{
	return (struct wallvote){.shift = {shift_ns, shift_ns + NS_PER_MS}};
}

static void a_minority_moves_nothing(void **state)
{
	const struct wallvote votes[] = {at(HOUR_NS), at(-HOUR_NS), at(0)};

	(void)state;
	for (uint32_t count = 0; count <= 3; count++) {
		const struct interval most = wallvote_majority(votes, count, 3);

		assert_true(most.low_ns <= 0 && most.high_ns >= 0);
	}
}

static void a_majority_moves_it_as_far_as_it_agrees(void **state)
{
	const struct wallvote votes[] = {at(9 * HOUR_NS), at(HOUR_NS)};

	(void)state;
	assert_int_equal(wallvote_majority(votes, 2, 3).low_ns, HOUR_NS);
}

static void a_step_back_needs_all_voters_restarted(void **state)
{
	struct wallvote votes[] = {at(-HOUR_NS), at(-HOUR_NS), at(-HOUR_NS)};

	(void)state;
	assert_false(wallvote_all_earlier(votes, 2, 3, 0));
	assert_true(wallvote_all_earlier(votes, 3, 3, 0));
	votes[2].set_back = true;
	assert_false(wallvote_all_earlier(votes, 3, 3, 0));
}

static void the_entry_shifts_files_but_not_sessions(void **state)
{
	struct testfs *fs = testfs_new();
	struct command expire = {.op = COMMAND_EXPIRE_SESSIONS};
	struct command shift = {.op = COMMAND_SHIFT_TIME,
				.target = testfs_state(fs).epoch + 1,
				.offset = 1000 * HOUR_NS};
	uint64_t ino;

	(void)state;
	assert_int_equal(testfs_apply(fs, &shift), RFS_ERR_STALE);
	shift.target--;
	assert_int_equal(testfs_apply(fs, &shift), RFS_ERR_OK);
	assert_int_equal(testfs_apply(fs, &expire), RFS_ERR_OK);
	assert_int_equal(testfs_make(fs, COMMAND_CREATE, 1, "f", 0644, &ino),
			 RFS_ERR_OK);
	assert_int_equal(fs->result.attr.mtime_ns, fs->ts_ns + 1000 * HOUR_NS);
	assert_int_equal(fs->result.attr.ctime_ns, fs->result.attr.mtime_ns);
	shift.offset = INT64_MAX;
	assert_int_equal(command_check(&shift), RFS_ERR_INVALID);
	testfs_free(fs);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_minority_moves_nothing),
		cmocka_unit_test(a_majority_moves_it_as_far_as_it_agrees),
		cmocka_unit_test(a_step_back_needs_all_voters_restarted),
		cmocka_unit_test(the_entry_shifts_files_but_not_sessions),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
