/* The kernel drops lent attributes whenever they could become wrong. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/mount/delegation/dir_attr_leases.h"

static void drop(void *ctx, uint64_t ino)
{
	(void)ctx;
	check_expected(ino);
}

static struct inodes inodes;
static struct dir_attr_leases lent;

static int set_up(void **state)
{
	(void)state;
	inodes_init(&inodes);
	lent = (struct dir_attr_leases){.inodes = &inodes, .drop = drop};
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	inodes_fini(&inodes);
	return 0;
}

static void look_up(uint64_t ino)
{
	assert_true(inodes_count(&inodes, ino, true, RAFTFS_ROOT_INO));
}

static void lend(uint64_t ino)
{
	look_up(ino);
	dir_attr_leases_lend(&lent, ino);
}

static void a_change_drops_only_what_is_lent(void **state)
{
	(void)state;
	lend(7);
	look_up(8);
	dir_attr_leases_changed(&lent, 8);
	expect_value(drop, ino, 7);
	dir_attr_leases_changed(&lent, 7);
	assert_true(dir_attr_leases_may_renew(&lent, 7));
	assert_false(dir_attr_leases_may_renew(&lent, 8));
}

static void at_the_limit_all_are_dropped(void **state)
{
	(void)state;
	for (uint64_t i = 1; i <= DIR_ATTR_LEASES_MAX; i++)
		lend(i << 16);
	lend(1 << 16);
	expect_any_count(drop, ino, DIR_ATTR_LEASES_MAX);
	lend(7);
	assert_false(dir_attr_leases_may_renew(&lent, 1 << 16));
	assert_true(dir_attr_leases_may_renew(&lent, 7));
}

/* A LOOKUP has overtaken the FORGET. */
static void a_forgotten_directory_is_not_renewed_but_dropped(void **state)
{
	(void)state;
	lend(7);
	look_up(7);
	inodes_forget(&inodes, 7, 1);
	assert_false(dir_attr_leases_may_renew(&lent, 7));
	expect_value(drop, ino, 7);
	dir_attr_leases_take_back(&lent);
	dir_attr_leases_take_back(&lent);
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_change_drops_only_what_is_lent),
		TEST(at_the_limit_all_are_dropped),
		TEST(a_forgotten_directory_is_not_renewed_but_dropped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
