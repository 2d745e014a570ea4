/* Whom a loss stops, and for how long (rule F11). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/mount/core/losses.h"

enum { INO = 7, WRITER = 100, OTHER = 200 };

static struct losses losses;

static void lose(uint64_t ino, int32_t writer)
{
	losses_add(&losses, &(struct loss){ino, &writer, 1, RFS_ERR_DQUOT});
}

static int set_up(void **state)
{
	(void)state;
	lose(INO, WRITER);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	losses_fini(&losses);
	return 0;
}

/* Opens the file for one call. */
static bool fails(uint64_t ino, enum loss_call call, int32_t process)
{
	struct loss_cursor cursor = losses_open(&losses, ino, process);

	return losses_check(&losses, &cursor, call, process) != RFS_ERR_OK;
}

static bool none_lives(int32_t process)
{
	(void)process;
	return false;
}

static bool none_is_open(void *ctx, uint64_t ino)
{
	(void)ctx;
	(void)ino;
	return false;
}

static void an_open_description_stays_stopped(void **state)
{
	struct loss_cursor cursor = {.ino = INO}, elsewhere = {.ino = INO + 1};

	(void)state;
	for (int i = 0; i < 3; i++) {
		assert_int_equal(
			losses_check(&losses, &cursor, LOSS_SYNC, WRITER),
			RFS_ERR_DQUOT);
		losses_age(&losses, 1, none_is_open, NULL);
	}
	assert_int_equal(losses.record_count, 0);
	assert_int_equal(losses_check(&losses, &elsewhere, LOSS_SYNC, WRITER),
			 RFS_ERR_OK);
}

static void a_writer_is_stopped_until_it_is_told_itself(void **state)
{
	(void)state;
	assert_true(fails(INO, LOSS_SYNC, OTHER));
	assert_false(fails(INO, LOSS_SYNC, OTHER));
	losses_age(&losses, 1, none_is_open, NULL);
	assert_true(fails(INO, LOSS_BACKGROUND, WRITER));
	assert_true(fails(INO, LOSS_CLOSE, WRITER));
	assert_true(fails(INO, LOSS_USE, WRITER));
	assert_false(fails(INO, LOSS_USE, WRITER));
}

static void a_writer_holds_others_back_for_a_limited_time(void **state)
{
	(void)state;
	assert_true(fails(INO, LOSS_USE, OTHER));
	assert_true(fails(INO, LOSS_USE, OTHER));
	losses_age(&losses, LOSSES_HOLD_BACK_SEC, none_is_open, NULL);
	assert_false(fails(INO, LOSS_USE, OTHER));
	assert_true(fails(INO, LOSS_USE, WRITER));
}

static void after_the_writers_end_only_one_sync_fails(void **state)
{
	(void)state;
	losses_reap(&losses, INO, none_lives);
	assert_false(fails(INO, LOSS_USE, OTHER));
	assert_int_equal(losses_rely_on(&losses, INO), RFS_ERR_DQUOT);
	assert_int_equal(losses_rely_on(&losses, INO), RFS_ERR_DQUOT);
	assert_true(fails(INO, LOSS_SYNC, OTHER));
	assert_false(fails(INO, LOSS_SYNC, OTHER));
	assert_int_equal(losses_rely_on(&losses, INO), RFS_ERR_OK);
}

static void an_unknown_writer_may_be_anybody(void **state)
{
	(void)state;
	lose(INO + 1, LOSSES_ANYBODY);
	assert_true(fails(INO + 1, LOSS_USE, OTHER));
	assert_false(fails(INO + 1, LOSS_USE, OTHER));
}

static void an_emptied_file_lacks_nothing(void **state)
{
	(void)state;
	losses_emptied(&losses, INO);
	assert_int_equal(losses_rely_on(&losses, INO), RFS_ERR_OK);
	assert_false(fails(INO, LOSS_SYNC, WRITER));
}

static void a_full_table_forgets_no_loss(void **state)
{
	const uint64_t last = 2 * LOSSES_RECORDS_MAX + 5;

	(void)state;
	losses_reap(&losses, INO, none_lives);
	for (uint64_t ino = 1; ino <= last; ino++)
		lose(ino, LOSSES_ANYBODY);
	for (uint64_t ino = 1; ino <= last + 1; ino++) {
		assert_int_equal(fails(ino, LOSS_SYNC, OTHER), ino <= last);
		assert_false(fails(ino, LOSS_SYNC, OTHER));
	}
}

int main(void)
{
#define AFTER_LOSS(test)                                                       \
	cmocka_unit_test_setup_teardown(test, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		AFTER_LOSS(an_open_description_stays_stopped),
		AFTER_LOSS(a_writer_is_stopped_until_it_is_told_itself),
		AFTER_LOSS(a_writer_holds_others_back_for_a_limited_time),
		AFTER_LOSS(after_the_writers_end_only_one_sync_fails),
		AFTER_LOSS(an_unknown_writer_may_be_anybody),
		AFTER_LOSS(an_emptied_file_lacks_nothing),
		AFTER_LOSS(a_full_table_forgets_no_loss),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
