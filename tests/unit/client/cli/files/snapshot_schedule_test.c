/* The periods of scheduled snapshots follow the calendar. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "client/cli/files/snapshot_schedule.h"
#include "client/lib/when.h"

static void a_name_has_the_start_of_its_period(void **state)
{
	static const struct {
		enum schedule_kind kind;
		const char *time, *name;
	} cases[] = {
		{SCHEDULE_HOURLY, "2027-01-03T23:59:59Z",
		 "hourly-2027-01-03-230000"},
		{SCHEDULE_DAILY, "2027-01-03T23:59:59Z",
		 "daily-2027-01-03-000000"},
		{SCHEDULE_WEEKLY, "2027-01-03T23:59:59Z",
		 "weekly-2026-12-28-000000"},
		{SCHEDULE_WEEKLY, "2027-01-04T00:00Z",
		 "weekly-2027-01-04-000000"},
		{SCHEDULE_MONTHLY, "2028-02-29T23:59:59Z",
		 "monthly-2028-02-01-000000"},
		{SCHEDULE_MONTHLY, "2028-03-01T00:00Z",
		 "monthly-2028-03-01-000000"},
		{SCHEDULE_YEARLY, "2028-12-31T23:59:59Z",
		 "yearly-2028-01-01-000000"},
	};
	char name[SNAPSHOT_SCHEDULE_NAME_BYTES];
	struct when when;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		assert_int_equal(when_parse(cases[i].time, &when), RFS_ERR_OK);
		snapshot_schedule_name(cases[i].kind, when.ns, name);
		assert_memory_equal(name, cases[i].name, strlen(cases[i].name));
		assert_true(snapshot_schedule_owns(name));
	}
}

static void only_a_right_checksum_makes_a_name_scheduled(void **state)
{
	(void)state;
	assert_true(snapshot_schedule_owns("daily-2020-01-01-000000-2cdc65f0"));
	assert_true(snapshot_schedule_owns("daily-2020-01-01T00Z-1f502c41"));
	assert_false(snapshot_schedule_owns("daily-2020-01-01T00Z-1f502c41x"));
	assert_false(snapshot_schedule_owns("daily-2020-01-01-000000"));
	assert_false(
		snapshot_schedule_owns("daily-2020-01-01-000000-00000000"));
	assert_false(snapshot_schedule_owns("smb-2020-01-01-000000-1bf26447"));
	assert_false(snapshot_schedule_owns("daily"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_name_has_the_start_of_its_period),
		cmocka_unit_test(only_a_right_checksum_makes_a_name_scheduled),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
