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
		 "hourly-2027-01-03T23Z"},
		{SCHEDULE_DAILY, "2027-01-03T23:59:59Z",
		 "daily-2027-01-03T00Z"},
		{SCHEDULE_WEEKLY, "2027-01-03T23:59:59Z",
		 "weekly-2026-12-28T00Z"},
		{SCHEDULE_WEEKLY, "2027-01-04T00:00Z", "weekly-2027-01-04T00Z"},
		{SCHEDULE_MONTHLY, "2028-02-29T23:59:59Z",
		 "monthly-2028-02-01T00Z"},
		{SCHEDULE_MONTHLY, "2028-03-01T00:00Z",
		 "monthly-2028-03-01T00Z"},
		{SCHEDULE_YEARLY, "2028-12-31T23:59:59Z",
		 "yearly-2028-01-01T00Z"},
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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_name_has_the_start_of_its_period),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
