/* The reasons that objectd gives for a failed transfer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "services/objectd/outcome.h"

#define ADVICE "; check the store and the network"

static const char *reason_of(const char *error)
{
	static struct s3_request request;

	snprintf(request.transfer.error, sizeof(request.transfer.error), "%s",
		 error);
	outcome_judge(&request, CURLE_OPERATION_TIMEDOUT);
	assert_int_equal(request.err, RFS_ERR_IO);
	return request.reason;
}

static void a_reason_has_no_duration(void **state)
{
	(void)state;
	assert_string_equal(reason_of("s3 port 443 after 11 ms: no route"),
			    "s3 port 443: no route" ADVICE);
	assert_string_equal(reason_of("timed out after 5002 milliseconds"),
			    "timed out" ADVICE);
}

static void other_words_stay(void **state)
{
	(void)state;
	assert_string_equal(reason_of("reset"), "reset" ADVICE);
	assert_string_equal(reason_of("closed after 12 bytes"),
			    "closed after 12 bytes" ADVICE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_reason_has_no_duration),
		cmocka_unit_test(other_words_stay),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
