/* The words of time_sync.refclocks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "common/config/config_refclocks.h"

static void each_option_is_read(void **state)
{
	char reason[CONFIG_REFCLOCKS_REASON_BYTES];
	struct config_refclocks got;

	(void)state;
	assert_true(config_refclocks_parse(
		" phc:/dev/ptp0,tai,error=2us\tsock:/a,error=1ms,offset=-5ms",
		&got, reason));
	assert_int_equal(got.count, 2);
	assert_int_equal(got.list[0].kind, CONFIG_REFCLOCK_PHC);
	assert_string_equal(got.list[0].path, "/dev/ptp0");
	assert_true(got.list[0].tai && !got.list[1].tai);
	assert_int_equal(got.list[0].error_ns, 2000);
	assert_int_equal(got.list[1].kind, CONFIG_REFCLOCK_SOCK);
	assert_int_equal(got.list[1].offset_ns, -5000000);
}

static void a_refusal_says_why(void **state)
{
	static const char *const cases[][2] = {
		{"/dev/ptp0", "must begin with phc: or sock:"},
		{"phc:ptp0,error=1us", "must be absolute"},
		{"phc:/a", "state its largest error"},
		{"phc:/a,error=0", "from 1ns to 1s"},
		{"phc:/a,error=1us,offset=--1s", "from -1d to 1d"},
		{"phc:/a,error=1us,", "the options are"},
		{"phc:/a,error=1us sock:/a,error=1us", "listed twice"},
		{"phc:/a,error=1us phc:/b,error=1us phc:/c,error=1us "
		 "phc:/d,error=1us phc:/e,error=1us",
		 "more than four"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		char reason[CONFIG_REFCLOCKS_REASON_BYTES];
		struct config_refclocks got = {.count = 9};

		assert_false(config_refclocks_parse(cases[i][0], &got, reason));
		assert_non_null(strstr(reason, cases[i][1]));
		assert_int_equal(got.count, 9);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_option_is_read),
		cmocka_unit_test(a_refusal_says_why),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
