/* The duration of a sync, as the status reports it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "raftd/disk/synctime.h"

static void sync_between(struct synctime *time, int64_t from_ns, int64_t to_ns)
{
	synctime_begin(time, from_ns);
	synctime_end(time, to_ns);
}

static void one_slow_sync_counts_only_while_it_lasts(void **state)
{
	struct synctime time = {0};

	(void)state;
	sync_between(&time, 10, 11);
	synctime_begin(&time, 100);
	assert_int_equal(synctime_now_ns(&time, 900), 800);
	synctime_end(&time, 1000);
	assert_int_equal(synctime_now_ns(&time, 1000), 1);
}

static void a_slow_disk_counts_until_it_is_quick_or_long_idle(void **state)
{
	struct synctime time = {0};

	(void)state;
	sync_between(&time, 100, 600);
	sync_between(&time, 600, 1100);
	synctime_end(&time, 1200);
	assert_int_equal(synctime_now_ns(&time, 2000), 500);
	assert_int_equal(synctime_now_ns(&time, 1100 + SYNCTIME_KEPT_NS), 0);
	synctime_begin(&time, 2000);
	assert_int_equal(synctime_now_ns(&time, 2001), 500);
	synctime_end(&time, 2002);
	assert_int_equal(synctime_now_ns(&time, 2002), 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_slow_sync_counts_only_while_it_lasts),
		cmocka_unit_test(
			a_slow_disk_counts_until_it_is_quick_or_long_idle),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
