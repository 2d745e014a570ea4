/* The worth and the vote of a host's clock through boots, restarts and steps.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "timesyncd/core/hostdate.h"

#define S	NS_PER_SEC
#define HOUR	(3600 * S)
#define DATE_NS (RAFTFS_RELEASE_S * S)

static struct hostdate date;
static struct hostdate_now now;
static uint32_t boot_count;

static void restart(void)
{
	const struct hostdate_record found = date.record;

	hostdate_init(&date, &found, boot_count, now);
}

static void boot(int64_t wall_ns)
{
	boot_count++;
	now = (struct hostdate_now){5 * S, wall_ns, 5 * S};
	restart();
}

static int64_t pass(int64_t ns)
{
	now = (struct hostdate_now){now.raw_ns + ns, now.wall_ns + ns,
				    now.boot_ns + ns};
	return hostdate_look(&date, now);
}

static void step(int64_t by_ns)
{
	hostdate_stepped(&date, by_ns);
	now.wall_ns += by_ns;
}

static void settle(bool ordered)
{
	hostdate_settle(&date, now.wall_ns - now.raw_ns, ordered);
}

static void expect(enum evidence_worth worth, int64_t ahead_ns)
{
	const struct evidence_clock vote =
		hostdate_vote(&date, now.raw_ns, now.wall_ns);

	assert_int_equal(vote.worth, worth);
	assert_int_equal(vote.date.low_ns, now.wall_ns + ahead_ns);
}

static int begin(void **state)
{
	(void)state;
	date = (struct hostdate){0};
	boot(DATE_NS);
	return 0;
}

static void a_boot_behind_the_saved_date_is_raised_and_lost(void **state)
{
	(void)state;
	settle(false);
	pass(HOUR);
	boot(5 * S);
	assert_int_equal(hostdate_raise_ns(&date), DATE_NS + HOUR - 5 * S);
	step(hostdate_raise_ns(&date));
	assert_int_equal(pass(S), 0);
	restart();
	expect(EVIDENCE_LOST, 0);
	assert_int_equal(hostdate_raise_ns(&date), 0);
	assert_int_equal(hostdate_past_ns(&date), DATE_NS + HOUR);
	boot(DATE_NS + 2 * HOUR);
	expect(EVIDENCE_BOOTED, 0);
}

static void a_clock_that_has_merely_booted_is_not_saved(void **state)
{
	(void)state;
	pass(HOUR);
	boot(DATE_NS - HOUR);
	assert_int_equal(hostdate_raise_ns(&date), 0);
	hostdate_alone(&date);
	boot(DATE_NS - 2 * HOUR);
	assert_int_equal(hostdate_raise_ns(&date), HOUR);
}

static void a_synchronised_clock_is_not_raised(void **state)
{
	(void)state;
	settle(false);
	boot(DATE_NS - HOUR);
	hostdate_unsteered(&date, true);
	expect(EVIDENCE_KEPT, 0);
	assert_int_equal(hostdate_raise_ns(&date), 0);
}

static void a_setting_is_found_after_a_restart_too(void **state)
{
	(void)state;
	settle(false);
	now.wall_ns -= HOUR;
	restart();
	expect(EVIDENCE_SET, 0);
	assert_int_equal(hostdate_raise_ns(&date), 0);
	settle(false);
	expect(EVIDENCE_KEPT, 0);
}

static void a_slew_a_suspend_and_a_leap_second_are_no_setting(void **state)
{
	(void)state;
	now.wall_ns += HOUR;
	now.boot_ns += HOUR;
	assert_int_equal(pass(S), 0);
	now.wall_ns -= S;
	assert_int_equal(pass(S), 0);
	expect(EVIDENCE_BOOTED, 0);
}

static void a_steered_vote_counts_a_suspend(void **state)
{
	(void)state;
	date.follows = true;
	settle(false);
	now.wall_ns += HOUR;
	now.boot_ns += HOUR;
	date.follows = false;
	pass(S);
	expect(EVIDENCE_STEERED, 0);
}

static void the_count_keeps_its_distance_unless_it_goes_back(void **state)
{
	(void)state;
	boot(DATE_NS + 24 * HOUR);
	hostdate_settle(&date, DATE_NS - now.raw_ns, true);
	hostdate_count_from(&date, DATE_NS);
	boot(DATE_NS + 25 * HOUR);
	assert_int_equal(hostdate_count_ns(&date), DATE_NS + HOUR);
	boot(DATE_NS + 2 * HOUR);
	assert_int_equal(hostdate_count_ns(&date), DATE_NS + 2 * HOUR);
}

static void a_booted_vote_outlasts_a_step_until_it_is_settled(void **state)
{
	(void)state;
	date.follows = true;
	step(HOUR);
	pass(HOUR);
	restart();
	expect(EVIDENCE_BOOTED, -HOUR);
	date.follows = true;
	settle(false);
	expect(EVIDENCE_STEERED, 0);
	hostdate_unsteered(&date, false);
	expect(EVIDENCE_KEPT, 0);
}

static void a_set_vote_lasts_ten_minutes_or_until_an_order(void **state)
{
	(void)state;
	for (int ordered = 0; ordered < 2; ordered++) {
		now.wall_ns += HOUR;
		assert_int_equal(pass(S), HOUR);
		date.follows = true;
		step(-HOUR);
		pass(EVIDENCE_SETTING_NS - S);
		settle(false);
		expect(EVIDENCE_UNDONE, HOUR);
		assert_int_equal(date.record.saved_ns, now.wall_ns);
		pass(ordered ? 0 : S);
		settle(ordered);
		expect(EVIDENCE_STEERED, 0);
	}
}

#define TEST(name) cmocka_unit_test_setup(name, begin)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_boot_behind_the_saved_date_is_raised_and_lost),
		TEST(a_clock_that_has_merely_booted_is_not_saved),
		TEST(a_synchronised_clock_is_not_raised),
		TEST(a_setting_is_found_after_a_restart_too),
		TEST(a_slew_a_suspend_and_a_leap_second_are_no_setting),
		TEST(a_steered_vote_counts_a_suspend),
		TEST(the_count_keeps_its_distance_unless_it_goes_back),
		TEST(a_booted_vote_outlasts_a_step_until_it_is_settled),
		TEST(a_set_vote_lasts_ten_minutes_or_until_an_order),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
