/* The reasons that the supervisor gives for a daemon's end. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/units.h"
#include "supervisor/exits.h"

static int oom_kills = 7;

FILE *__real_fopen(const char *path, const char *mode);
FILE *__wrap_fopen(const char *path, const char *mode);

FILE *__wrap_fopen(const char *path, const char *mode)
{
	static char text[64];

	if (strcmp(path, "/proc/vmstat") != 0)
		return __real_fopen(path, mode);
	snprintf(text, sizeof(text), "pgfault 1\noom_kill %d\n", oom_kills);
	return fmemopen(text, strlen(text), "r");
}

static const char *described(int code, int status, const char *cause)
{
	static char text[EXITS_TEXT_BYTES];
	siginfo_t info = {.si_code = code};

	info.si_status = status;
	exits_describe(&info, cause, text);
	return text;
}

static void only_a_kill_at_that_time_is_put_down_to_memory(void **state)
{
	(void)state;
	exits_watch_memory();
	assert_string_equal(described(CLD_KILLED, SIGKILL, NULL),
			    "signal 9 (Killed)");
	oom_kills++;
	exits_watch_memory();
	assert_string_equal(described(CLD_KILLED, SIGKILL, NULL),
			    "signal 9 (Killed), out of memory");
	assert_string_equal(described(CLD_KILLED, SIGKILL, "by us"),
			    "signal 9 (Killed), by us");
	assert_string_equal(described(CLD_DUMPED, SIGABRT, NULL),
			    "signal 6 (Aborted, dumped)");
	exits_watch_memory();
	assert_string_equal(described(CLD_KILLED, SIGKILL, NULL),
			    "signal 9 (Killed)");
}

static void the_last_two_recent_errors_outlive_their_process(void **state)
{
	static const char *const lines[] = {"first", "the\ncause", "the end"};
	struct exits_errors errors = {0};
	char text[EXITS_ERROR_BYTES];
	int ends[2];

	(void)state;
	assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends), 0);
	assert_true(exits_read_errors(&errors, ends[0]));
	assert_int_equal(write(ends[0], "unread", 6), 6);
	for (size_t i = 0; i < 3; i++)
		assert_true(write(ends[1], lines[i], strlen(lines[i])) > 0);
	close(ends[1]);
	assert_false(exits_read_errors(&errors, ends[0]));
	close(ends[0]);
	exits_recent_errors(&errors, text);
	assert_string_equal(text, "the\\012cause; the end");
	errors.raw_ns[0] -= 11 * NS_PER_SEC;
	exits_recent_errors(&errors, text);
	assert_string_equal(text, "the end");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			only_a_kill_at_that_time_is_put_down_to_memory),
		cmocka_unit_test(
			the_last_two_recent_errors_outlive_their_process),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
