/* The marker of the VMClock device, and what it does to boot time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>
#include <sys/wait.h>

#include "common/os/clock.h"
#include "tests/unit/common/migrated.h"

/* A process maps one device for good, so the tests depend on their order. */
static void a_device_that_is_of_no_use_is_named(void **state)
{
	const char *path = make_vmclock();

	(void)state;
	vmclock_watch("");
	assert_string_equal(vmclock_fault(), "");
	vmclock_watch("/nonexistent/vmclock");
	assert_string_equal(vmclock_fault(),
			    "/nonexistent/vmclock: No such file or directory");
	vmclock_put(8, 2);
	vmclock_watch(path);
	assert_non_null(strstr(vmclock_fault(), "no VMClock of version 1"));
	vmclock_put(8, 1);
	assert_int_equal(vmclock_marker(), 0);
	assert_false(vmclock_moved_since(5));
	assert_int_equal(vmclock_leap_ns(), 0);
}

/* A process maps one device for its life, so a child takes this one. */
static void a_late_device_reports_to_those_who_had_no_marker(void **state)
{
	const pid_t child = fork();
	int status;

	(void)state;
	if (child == 0) {
		vmclock_adopt(vmclock_open(make_vmclock(), "/nonexistent"));
		if (vmclock_moved_since(0) || vmclock_fault()[0] != '\0')
			_exit(1);
		vmclock_put(16, 1000);
		_exit(!vmclock_moved_since(0));
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
}

static void a_migration_ends_all_leases_on_boot_time(void **state)
{
	(void)state;
	vmclock_watch(make_vmclock());
	assert_string_equal(vmclock_fault(), "");

	const uint64_t marker = vmclock_marker();
	const int64_t end_ns = clock_boot_ns() + 86400 * NS_PER_SEC;

	assert_int_not_equal(marker, 0);
	assert_false(vmclock_moved_since(marker));
	assert_true(clock_boot_ns() < end_ns);
	migrate();
	assert_true(clock_boot_ns() > end_ns);
	assert_true(vmclock_moved_since(marker));
	assert_false(vmclock_moved_since(0));
	assert_int_equal(vmclock_leap_ns(), VMCLOCK_LEAP_NS);
}

/* raftfs lock gives its guard limits on that clock. */
static void a_child_shares_the_leaps(void **state)
{
	const int64_t before_ns = vmclock_leap_ns();
	const pid_t child = fork();

	(void)state;
	if (child == 0) {
		for (int i = 0; i < 2; i++) {
			migrate();
			(void)clock_boot_ns();
		}
		_exit(0);
	}
	assert_int_equal(waitpid(child, NULL, 0), child);
	assert_int_equal(vmclock_leap_ns(), before_ns + 2 * VMCLOCK_LEAP_NS);
}

static void an_update_that_never_ends_is_one_disruption(void **state)
{
	uint64_t marker = vmclock_marker();

	(void)state;
	vmclock_put(12, 2);
	assert_false(vmclock_moved_since(marker));
	vmclock_put(12, 3);
	assert_true(vmclock_moved_since(marker));
	marker = vmclock_marker();
	assert_false(vmclock_moved_since(marker));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_device_that_is_of_no_use_is_named),
		cmocka_unit_test(
			a_late_device_reports_to_those_who_had_no_marker),
		cmocka_unit_test(a_migration_ends_all_leases_on_boot_time),
		cmocka_unit_test(a_child_shares_the_leaps),
		cmocka_unit_test(an_update_that_never_ends_is_one_disruption),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
