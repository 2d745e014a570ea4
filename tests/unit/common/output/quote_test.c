/* Names on a terminal: what GNU ls 9.1 prints for them in C.UTF-8. */
#include "common/output/quote.h"

#include <fcntl.h>
#include <locale.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static void names_are_quoted_as_ls_does(void **state)
{
	static const char *const pairs[][2] = {
		{"plain.txt", "plain.txt"},
		{"a,b%:+@", "a,b%:+@"},
		{"\303\251", "\303\251"},
		{"", "''"},
		{"a b", "'a b'"},
		{"it's", "\"it's\""},
		{"it's $x", "'it'\\''s $x'"},
		{"a\nb", "'a'$'\\n''b'"},
		{"a\nb'c", "'a'$'\\n''b'\\''c'"},
		{"\001'\002x", "''$'\\001'\\'''$'\\002''x'"},
		{"\033[31mred", "''$'\\033''[31mred'"},
		{"ab\177", "'ab'$'\\177'"},
		{"bad\377\376utf", "'bad'$'\\377\\376''utf'"},
		{"x\342\200\250y", "'x'$'\\342\\200\\250''y'"},
		{"\302\233m", "''$'\\302\\233''m'"},
		{"#a", "'#a'"},
		{"a#", "a#"},
		{"{", "'{'"},
		{"{a", "{a"},
		{"back\\slash", "'back\\slash'"},
	};

	(void)state;
	if (setlocale(LC_CTYPE, "C.UTF-8") == NULL)
		skip();
	for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
		char *quoted = quote_name(pairs[i][0]);

		assert_non_null(quoted);
		assert_string_equal(quoted, pairs[i][1]);
		free(quoted);
	}
}

static void braces_that_a_shell_expands_are_quoted(void **state)
{
	static const char *const pairs[][2] = {
		{"a{b,c}", "'a{b,c}'"},
		{"{1..3}", "'{1..3}'"},
		{"{a}", "{a}"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
		char *quoted = quote_name(pairs[i][0]);

		assert_non_null(quoted);
		assert_string_equal(quoted, pairs[i][1]);
		free(quoted);
	}
}

static void text_on_a_terminal_keeps_every_byte(void **state)
{
	static const char expected[] = "\303\251\\342\\200\\250\\033.";
	const int terminal = posix_openpt(O_RDWR | O_NOCTTY);
	char got[64] = "";
	size_t bytes = 0;

	(void)state;
	if (terminal < 0 || setlocale(LC_CTYPE, "C.UTF-8") == NULL)
		skip();
	assert_int_equal(unlockpt(terminal), 0);
	FILE *out = fdopen(open(ptsname(terminal), O_WRONLY | O_NOCTTY), "w");

	assert_non_null(out);
	quote_print_text(out, "\303\251\342\200\250\033.");
	assert_int_equal(fflush(out), 0);
	while (strchr(got, '.') == NULL)
		assert_int_equal(read(terminal, got + bytes++, 1), 1);
	assert_string_equal(got, expected);
	fclose(out);
	close(terminal);
}

static void a_pipe_gets_the_raw_bytes(void **state)
{
	static const char name[] = "a\n\033[31m b";
	char got[64] = "";
	FILE *file = tmpfile();

	(void)state;
	assert_non_null(file);
	quote_print(file, name);
	quote_print_text(file, name);
	rewind(file);
	assert_int_equal(fread(got, 1, sizeof(got), file), 2 * strlen(name));
	assert_memory_equal(got, name, strlen(name));
	assert_memory_equal(got + strlen(name), name, strlen(name));
	fclose(file);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names_are_quoted_as_ls_does),
		cmocka_unit_test(braces_that_a_shell_expands_are_quoted),
		cmocka_unit_test(text_on_a_terminal_keeps_every_byte),
		cmocka_unit_test(a_pipe_gets_the_raw_bytes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
