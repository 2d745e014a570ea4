/* The build's flags make an initializer clear all of a union. Otherwise old
 * contents of the stack could reach a message or a record. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

union body {
	uint8_t small;
	uint8_t large[64];
};

static void an_initializer_clears_the_larger_members_too(void **state)
{
	static const union body zeros;

	(void)state;
	/* The second round finds the bytes that the first has left. */
	for (int round = 0; round < 2; round++) {
		union body body = {0};

		assert_memory_equal(body.large, zeros.large,
				    sizeof(body.large));
		memset(&body, 0xff, sizeof(body));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_initializer_clears_the_larger_members_too),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
