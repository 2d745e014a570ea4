/* The list of system calls fits the configuration. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sys/socket.h>
#include <sys/timex.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/process.h"
#include "timesyncd/calls.h"

static bool reads_kernel_clock(void)
{
	struct timex kernel = {.modes = 0};

	return adjtimex(&kernel) >= 0;
}

static void the_system_reference_can_be_read(void **state)
{
	static const struct config config = {.time_sync.reference =
						     CONFIG_REFERENCE_SYSTEM};
	int status;

	(void)state;
	if (!reads_kernel_clock())
		skip();
	pid_t pid = fork();

	if (pid == 0) {
		process_harden();
		calls_confine_timesyncd(&config);
		_exit(!reads_kernel_clock());
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
}

/* Bit 0: a TCP socket can be made; bit 1: a unix stream socket; bit 2: a call
 * that no list has, so the process is not confined. */
static int streams_with(bool nts)
{
	static struct config config = {
		.time_sync = {.reference = CONFIG_REFERENCE_NTP,
			      .servers = {1, {{.address = "ntp.example"}}}}};
	int status;
	pid_t pid = fork();

	if (pid == 0) {
		config.time_sync.servers.list[0].nts = nts;
		process_harden();
		calls_confine_timesyncd(&config);
		_exit((socket(AF_INET, SOCK_STREAM, 0) >= 0) |
		      (socket(AF_UNIX, SOCK_STREAM, 0) >= 0) << 1 |
		      (getpgid(0) >= 0) << 2);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status));
	return WEXITSTATUS(status);
}

static void only_nts_gets_tcp_and_no_unix_streams(void **state)
{
	int plain = streams_with(false);

	(void)state;
	if (plain & 4)
		skip();
	assert_int_equal(plain, 0);
	assert_int_equal(streams_with(true), 1);
}

/* process_notify() opens one for each message to the init system. */
static void a_follower_can_open_a_datagram_socket(void **state)
{
	static const struct config config = {.path = "/nonexistent/a.conf"};
	int status;
	pid_t pid = fork();

	(void)state;
	if (pid == 0) {
		process_harden();
		calls_confine_follower(&config);
		_exit(socket(AF_UNIX, SOCK_DGRAM, 0) < 0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_system_reference_can_be_read),
		cmocka_unit_test(only_nts_gets_tcp_and_no_unix_streams),
		cmocka_unit_test(a_follower_can_open_a_datagram_socket),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
