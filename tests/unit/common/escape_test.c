/* Control characters reach neither stderr nor the log. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/os/escape.h"
#include "common/os/log.h"

static void controls_are_escaped_and_letters_stay(void **state)
{
	char line[64];

	(void)state;
	escape_line("a\033\n\177\302\233\233 \342\202\254\351", line,
		    sizeof(line));
	assert_string_equal(line,
			    "a\\033\\012\\177\\302\\233\\233 \342\202\254\351");
	assert_int_equal(escape_line("ab\033", line, 6), 2);
	assert_string_equal(line, "ab");
}

static void stderr_and_the_log_are_escaped(void **state)
{
	static char many[3001], text[16384];
	const int file = memfd_create("stderr", 0), saved = dup(STDERR_FILENO);
	FILE *plain = stderr;

	(void)state;
	memset(many, '\a', sizeof(many) - 1);
	dup2(file, STDERR_FILENO);
	escape_stderr();
	fprintf(stderr, "%s\t\r\n", many);
	log_error("a%sb", "\n");
	log_error("%s", many);
	fclose(stderr);
	stderr = plain;
	dup2(saved, STDERR_FILENO);
	const ssize_t bytes = pread(file, text, sizeof(text) - 1, 0);

	assert_memory_equal(text + 4 * 2999, "\\007\t\\015\n", 10);
	assert_non_null(strstr(text, "error: a\\012b\n"));
	assert_string_equal(text + bytes - 5, "\\007\n");
	close(file);
	close(saved);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(controls_are_escaped_and_letters_stay),
		cmocka_unit_test(stderr_and_the_log_are_escaped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
