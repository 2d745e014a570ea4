/* The names of roles, and which sets of voters are allowed. */
#include "common/role.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void the_stored_values_keep_their_names(void **state)
{
	static const char *const names[] = {"data", "witness", "keep-all"};
	enum role role;

	(void)state;
	for (uint32_t i = 0; i < 3; i++) {
		assert_string_equal(role_name(i), names[i]);
		assert_true(role_parse(names[i], &role));
		assert_int_equal(role, i);
	}
	assert_string_equal(role_name(ROLE_COUNT), "unknown");
	assert_true(role_parse("Witness", &role));
	assert_int_equal(role, ROLE_WITNESS);
	assert_false(role_parse("unknown", &role));
	assert_false(role_parse("", &role));
}

static void a_set_is_sound_if_witnesses_are_no_majority(void **state)
{
	static const uint32_t most[] = {0, 0, 1, 1, 2, 2, 3, 3, 4, 4};

	(void)state;
	for (uint32_t voters = 1; voters <= 9; voters++)
		for (uint32_t count = 0; count <= voters; count++)
			assert_int_equal(
				role_set_is_sound(voters - count, count),
				count <= most[voters]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_stored_values_keep_their_names),
		cmocka_unit_test(a_set_is_sound_if_witnesses_are_no_majority),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
