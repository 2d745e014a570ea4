/* The list of system calls fits the configuration. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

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
		calls_confine(&config);
		_exit(!reads_kernel_clock());
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_system_reference_can_be_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
