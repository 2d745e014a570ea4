/* Which states of the kernel's clock are followed, and with what error. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "timesyncd/core/kernelclock.h"

static struct kernelclock judge(int status, long maxerror_us, long esterror_us)
{
	const struct timex kernel = {.status = status,
				     .maxerror = maxerror_us,
				     .esterror = esterror_us};
	bool broken = (status & (STA_UNSYNC | STA_CLOCKERR)) != 0;

	return kernelclock_judge(broken ? TIME_ERROR : TIME_OK, &kernel);
}

static void chronyd_is_followed_with_and_without_rtcsync(void **state)
{
	(void)state;
	for (int status = 0; status <= STA_UNSYNC; status += STA_UNSYNC) {
		struct kernelclock clock = judge(status, 1234, 20);

		assert_null(clock.fault);
		assert_false(clock.assumed);
		assert_in_range(clock.error_ns, 1234000, 1240000);
		assert_int_equal(clock.leap, TIMESYNC_LEAP_NONE);
	}
}

static void a_leap_second_shows_without_rtcsync(void **state)
{
	(void)state;
	assert_int_equal(judge(STA_UNSYNC | STA_INS, 1234, 20).leap,
			 TIMESYNC_LEAP_INSERT);
	assert_int_equal(judge(STA_UNSYNC | STA_DEL, 1234, 20).leap,
			 TIMESYNC_LEAP_DELETE);
}

static void a_clock_that_nobody_vouches_for_is_not_followed(void **state)
{
	(void)state;
	assert_non_null(strstr(judge(STA_UNSYNC, 16000000, 16000000).fault,
			       "maxerror"));
	assert_non_null(judge(0, 1000000, 20).fault);
	assert_non_null(judge(0, -1, 20).fault);
	/* ntpd after its start */
	assert_non_null(judge(STA_UNSYNC | STA_PLL, 516, 16).fault);
	assert_non_null(judge(STA_UNSYNC, 500, 0).fault);
	assert_non_null(judge(STA_CLOCKERR, 1234, 20).fault);
	assert_non_null(judge(STA_UNSYNC | STA_CLOCKERR, 1234, 20).fault);
	assert_non_null(kernelclock_judge(-1, &(struct timex){0}).fault);
}

static void an_error_of_zero_is_not_believed(void **state)
{
	struct kernelclock clock = judge(STA_PLL, 1500, 0);

	(void)state;
	assert_true(clock.assumed);
	assert_true(clock.error_ns > KERNELCLOCK_ASSUMED_NS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(chronyd_is_followed_with_and_without_rtcsync),
		cmocka_unit_test(a_leap_second_shows_without_rtcsync),
		cmocka_unit_test(
			a_clock_that_nobody_vouches_for_is_not_followed),
		cmocka_unit_test(an_error_of_zero_is_not_believed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
