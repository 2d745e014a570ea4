/* The table of commands agrees with the help text. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/commands.h"
#include "client/cli/overview.h"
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

static void the_overview_has_each_command_once(void **state)
{
	char *text, line[32];
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	(void)state;
	overview_list(out);
	fclose(out);
	for (size_t i = 0; usage_at(i) != NULL; i++) {
		snprintf(line, sizeof(line), "\n  %s ", usage_at(i)->name);
		const char *first = strstr(text, line);

		assert_true(first != NULL && strstr(first + 1, line) == NULL);
	}
	assert_ptr_equal(strstr(text, "\n  "), strstr(text, "\n  status "));
	free(text);
}

static void a_near_word_gets_a_suggestion(void **state)
{
	static const char *const pairs[][2] = {
		{"stauts", "status"},  {"sl", "ls"},
		{"snap", "snapshot"},  {"Backup", "backup"},
		{"clients", "client"}, {"delte", "rm"},
		{"hlep", "help"},
	};
	char endless[200] = "";

	(void)state;
	for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++)
		assert_string_equal(overview_suggest(pairs[i][0]), pairs[i][1]);
	assert_null(overview_suggest("xyzzy"));
	assert_null(overview_suggest(""));
	memset(endless, 's', sizeof(endless) - 1);
	assert_null(overview_suggest(endless));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_command_of_the_help_has_its_own_function),
		cmocka_unit_test(only_a_whole_name_is_a_command),
		cmocka_unit_test(the_overview_has_each_command_once),
		cmocka_unit_test(a_near_word_gets_a_suggestion),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
