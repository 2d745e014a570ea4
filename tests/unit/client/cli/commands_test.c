/* The table of commands agrees with the help text. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/cli/commands.h"
#include "client/cli/usage.h"

static void each_command_of_the_help_has_its_own_function(void **state)
{
	(void)state;
	assert_non_null(usage_at(0));
	for (size_t i = 0; usage_at(i) != NULL; i++) {
		cli_command *run = commands_find(usage_at(i)->name);

		assert_true(run != NULL);
		for (size_t k = 0; k < i; k++)
			assert_true(run != commands_find(usage_at(k)->name));
	}
}

static void only_a_whole_name_is_a_command(void **state)
{
	(void)state;
	assert_true(commands_find("stat") == command_stat);
	assert_true(commands_find("status") == command_status);
	assert_true(commands_find("sta") == NULL);
	assert_true(commands_find("") == NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_command_of_the_help_has_its_own_function),
		cmocka_unit_test(only_a_whole_name_is_a_command),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
