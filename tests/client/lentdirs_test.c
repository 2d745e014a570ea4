/* The kernel drops lent attributes whenever they could become wrong. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/mount/lentdirs.h"

static void drop(void *ctx, uint64_t ino)
{
	(void)ctx;
	check_expected(ino);
}

static void a_change_drops_only_what_is_lent(void **state)
{
	struct lentdirs lent = {.drop = drop};

	(void)state;
	lentdirs_lend(&lent, 7);
	lentdirs_changed(&lent, 7 + LENTDIRS_PLACES);
	expect_value(drop, ino, 7);
	lentdirs_changed(&lent, 7);
	assert_true(lentdirs_may_renew(&lent, 7));
}

static void a_directory_that_loses_its_place_is_dropped(void **state)
{
	struct lentdirs lent = {.drop = drop};

	(void)state;
	lentdirs_lend(&lent, 7);
	expect_value(drop, ino, 7);
	lentdirs_lend(&lent, 7 + LENTDIRS_PLACES);
	assert_false(lentdirs_may_renew(&lent, 7));
}

static void a_forgotten_directory_is_not_renewed_but_dropped(void **state)
{
	struct lentdirs lent = {.drop = drop};

	(void)state;
	lentdirs_lend(&lent, 7);
	lentdirs_forget(&lent, 7);
	assert_false(lentdirs_may_renew(&lent, 7));
	expect_value(drop, ino, 7);
	lentdirs_take_back(&lent);
	lentdirs_take_back(&lent);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_change_drops_only_what_is_lent),
		cmocka_unit_test(a_directory_that_loses_its_place_is_dropped),
		cmocka_unit_test(
			a_forgotten_directory_is_not_renewed_but_dropped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
