/* The form of lines when standard error is the journal. Socket pairs stand for
 * its streams; tests/real/hosts/journal_test.sh has the real one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <syslog.h>
#include <unistd.h>

#include "common/os/escape.h"
#include "common/os/journal.h"
#include "common/os/log.h"

static char out[1 << 20], err[1 << 20];

static void name_stream(const char *variable, int fd)
{
	struct stat status;
	char value[48];

	if (fstat(fd, &status) != 0)
		_exit(1);
	snprintf(value, sizeof(value), "%ju:%ju", (uintmax_t)status.st_dev,
		 (uintmax_t)status.st_ino);
	setenv(variable, value, 1);
}

static void read_all(int fd, char *text)
{
	const ssize_t bytes = recv(fd, text, sizeof(out) - 1, MSG_WAITALL);

	assert_true(bytes >= 0);
	text[bytes] = '\0';
	close(fd);
}

/* Runs a process in which JOURNAL_STREAM names `unit_fd`. Nobody reads its
 * standard error before it has ended. */
static void run(int unit_fd, bool is_supervised, void (*speak)(void))
{
	int outs[2], errs[2], status;

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, outs), 0);
	assert_int_equal(
		socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, errs), 0);
	const pid_t pid = fork();

	if (pid == 0) {
		dup2(outs[1], STDOUT_FILENO);
		dup2(errs[1], STDERR_FILENO);
		name_stream("JOURNAL_STREAM", unit_fd);
		if (is_supervised)
			name_stream(JOURNAL_OWN_VARIABLE, STDERR_FILENO);
		escape_stderr();
		log_init("raftfs-raftd", "n1");
		speak();
		_exit(0);
	}
	close(outs[1]);
	close(errs[1]);
	read_all(outs[0], out);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
	read_all(errs[0], err);
}

static void log_each_level(void)
{
	log_set_level(LOG_LEVEL_DEBUG);
	log_error("a\n<0>b");
	log_warn("c");
	log_notice("d");
	log_info("e");
	log_debug("f");
}

static void a_line_has_only_its_priority_and_text(void **state)
{
	(void)state;
	run(STDERR_FILENO, false, log_each_level);
	assert_string_equal(err, "<3>a\\012<0>b\n<4>c\n<5>d\n<6>e\n<7>f\n");
}

static void an_inherited_variable_changes_nothing(void **state)
{
	(void)state;
	run(STDOUT_FILENO, false, log_each_level);
	assert_non_null(strstr(err, "Z raftfs-raftd[n1] warn: c\n"));
	assert_string_equal(out, "");
}

static void print_messages(void)
{
	fputs("raftfs.conf: bad\n", stderr);
	journal_set_unnamed(LOG_NOTICE);
	fputs("raftfs: ", stderr);
	fputs("/a", stderr);
	fputs(": gone\n", stderr);
	fputs("raftfs-mount: two\nlines\n", stderr);
	fputs("raftfs: warning: late\n", stderr);
	log_plain(LOG_LEVEL_INFO, "raftfs: fine");
	fputs("backup: done\n", stderr);
}

static void messages_of_commands_get_priorities(void **state)
{
	(void)state;
	run(STDERR_FILENO, false, print_messages);
	assert_string_equal(err, "<3>raftfs.conf: bad\n<3>/a: gone\n<3>two\n"
				 "<3>lines\n<4>late\n<6>fine\n"
				 "<5>backup: done\n");
}

#define FLOOD_LINES 20000

static void flood(void)
{
	for (int i = 0; i < FLOOD_LINES; i++)
		log_unlimited(LOG_LEVEL_WARN, "x");
}

static size_t count(const char *text, const char *line)
{
	size_t lines = 0;

	for (; strncmp(text, line, strlen(line)) == 0; text += strlen(line))
		lines++;
	return lines;
}

static void the_stream_of_the_unit_takes_what_does_not_fit(void **state)
{
	(void)state;
	run(STDOUT_FILENO, true, flood);
	const size_t own = count(err + 1, "<4>x\n");

	assert_true(own > 0);
	assert_int_equal(own + count(out, "<4>journal_test: x\n"), FLOOD_LINES);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_line_has_only_its_priority_and_text),
		cmocka_unit_test(an_inherited_variable_changes_nothing),
		cmocka_unit_test(messages_of_commands_get_priorities),
		cmocka_unit_test(
			the_stream_of_the_unit_takes_what_does_not_fit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
