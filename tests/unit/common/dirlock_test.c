/* One holder of a data directory at a time, until it ends. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/dirlock.h"
#include "common/units.h"

static char dir[40];

static int set_up(void **state)
{
	(void)state;
	strcpy(dir, "/tmp/raftfs-dirlock-XXXXXX");
	return mkdtemp(dir) != NULL ? 0 : -1;
}

static int tear_down(void **state)
{
	char command[64];

	(void)state;
	snprintf(command, sizeof(command), "rm -rf %s", dir);
	return system(command);
}

/* A process that holds the lock and then waits to be killed. */
static pid_t start_holder(const char *role)
{
	int ends[2];
	char byte;
	pid_t pid;

	assert_int_equal(pipe(ends), 0);
	pid = fork();
	if (pid == 0) {
		int fd;

		if (dirlock_take(dir, role, 0, &fd) == RFS_ERR_OK &&
		    write(ends[1], "1", 1) == 1)
			pause();
		_exit(1);
	}
	close(ends[1]);
	assert_int_equal(read(ends[0], &byte, 1), 1);
	close(ends[0]);
	return pid;
}

static void a_second_process_is_refused_until_the_first_is_killed(void **state)
{
	pid_t holder = start_holder("raftd");
	int fd;

	(void)state;
	assert_int_equal(dirlock_take(dir, "raftd", 0, &fd), RFS_ERR_BUSY);
	assert_int_equal(dirlock_take(dir, "storaged", 0, &fd), RFS_ERR_OK);
	close(fd);
	kill(holder, SIGKILL);
	waitpid(holder, NULL, 0);
	assert_int_equal(dirlock_take(dir, "raftd", 0, &fd), RFS_ERR_OK);
	close(fd);
}

static void a_holder_that_ends_is_waited_for(void **state)
{
	pid_t holder = start_holder("raftd");
	pid_t killer = fork();
	int fd;

	(void)state;
	if (killer == 0) {
		usleep(100000);
		kill(holder, SIGKILL);
		_exit(0);
	}
	assert_int_equal(dirlock_take(dir, "raftd", 60 * NS_PER_SEC, &fd),
			 RFS_ERR_OK);
	close(fd);
	waitpid(holder, NULL, 0);
	waitpid(killer, NULL, 0);
}

static void a_directory_that_is_not_there_is_told(void **state)
{
	int fd;

	(void)state;
	assert_int_equal(dirlock_take("/no-such-directory", "raftd", 0, &fd),
			 RFS_ERR_IO);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			a_second_process_is_refused_until_the_first_is_killed,
			set_up, tear_down),
		cmocka_unit_test_setup_teardown(
			a_holder_that_ends_is_waited_for, set_up, tear_down),
		cmocka_unit_test(a_directory_that_is_not_there_is_told),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
