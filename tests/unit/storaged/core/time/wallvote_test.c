/* Which wall clocks move file time, and what the log entry does. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>

#include "storaged/core/time/wallvote.h"
#include "tests/unit/storaged/testfs.h"

#define HOUR_NS (3600 * NS_PER_SEC)

static struct wallvote at(int64_t shift_ns)
{
	return (struct wallvote){.shift = {shift_ns, shift_ns + NS_PER_MS}};
}

/* One round among three voters; true: it took a log entry. */
static bool vote(struct filetime *time, const struct wallvote *votes,
		 uint32_t count)
{
	int64_t target_ns;
	enum wallvote_verdict verdict =
		wallvote_decide(votes, count, 3, *time, &target_ns);

	if (verdict != WALLVOTE_STAY)
		filetime_aim(time, target_ns, verdict == WALLVOTE_STEP_BACK);
	return verdict != WALLVOTE_STAY;
}

static void a_minority_moves_nothing(void **state)
{
	const struct wallvote votes[] = {at(HOUR_NS), at(-HOUR_NS), at(0)};
	struct filetime time = {0};

	(void)state;
	for (uint32_t count = 0; count <= 3; count++)
		assert_false(vote(&time, votes, count));
}

static void a_majority_moves_it_as_far_as_it_agrees(void **state)
{
	const struct wallvote votes[] = {at(9 * HOUR_NS), at(HOUR_NS)};
	struct filetime time = {0};

	(void)state;
	assert_true(vote(&time, votes, 2));
	assert_int_equal(time.shift_ns, HOUR_NS);
}

static void a_step_back_needs_all_voters_restarted(void **state)
{
	struct wallvote votes[] = {at(-HOUR_NS), at(-HOUR_NS), at(-HOUR_NS)};
	struct filetime time = {0};

	(void)state;
	vote(&time, votes, 2);
	votes[2].set_back = true;
	vote(&time, votes, 3);
	assert_int_equal(time.shift_ns, 0);
	votes[2].set_back = false;
	vote(&time, votes, 3);
	assert_int_equal(time.shift_ns, -HOUR_NS);
}

static void a_day_at_20_ppm_stays_within_12_ms(void **state)
{
	const int64_t round_ns = 16 * NS_PER_SEC;

	(void)state;
	for (int64_t ppb = -20000; ppb <= 20000; ppb += 40000) {
		struct filetime time = {0};
		uint32_t entries = 0;

		for (int64_t ns = 0; ns < 24 * HOUR_NS; ns += round_ns) {
			const int64_t off_ns = units_scale_ppb(ns, ppb);
			const struct wallvote votes[] = {at(off_ns),
							 at(off_ns)};

			time = filetime_advance(time, round_ns);
			assert_true(llabs(time.shift_ns - off_ns) <
				    12 * NS_PER_MS);
			entries += vote(&time, votes, 2);
		}
		assert_in_range(entries, 1, 180);
	}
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
		cmocka_unit_test(a_day_at_20_ppm_stays_within_12_ms),
		cmocka_unit_test(the_entry_shifts_files_but_not_sessions),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
