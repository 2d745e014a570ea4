/* What is given up stays given up: each promise in a process of its own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <ev.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/confine.h"
#include "common/os/process.h"
#include "common/os/refusals.h"

/* What a child of this test needs to go on and to tell how it went. */
static const char *const few[] = {
	"@read", "@write", "socket", "@close", "@clone", "no_such_call", NULL,
};

#define OFF_HERE 77 /* no seccomp, or a sanitizer's build */

static bool has(const char *what)
{
	return strstr(confine_text(), what) != NULL;
}

/* Run in a child; the status it ended with. */
static int in_child(int (*run)(void))
{
	int status;
	pid_t pid = fork();

	if (pid == 0) {
		process_harden();
		_exit(run());
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	return status;
}

static bool went_well(int (*run)(void))
{
	int status = in_child(run);

	return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

static int refused(void)
{
	confine_calls(few);
	if (has("calls: off"))
		return 0;
	return !(mkdir("x", 0700) != 0 && errno == EPERM);
}

static void a_call_that_is_not_listed_fails(void **state)
{
	(void)state;
	assert_true(went_well(refused));
}

static int executes(void)
{
	char *const argv[] = {(char *)"/bin/true", NULL};

	confine_calls(few);
	if (has("calls: off"))
		return OFF_HERE;
	execv(argv[0], argv);
	return 1;
}

static void expect_sigsys(int (*run)(void))
{
	int status = in_child(run);

	if (WIFEXITED(status) && WEXITSTATUS(status) == OFF_HERE)
		skip();
	assert_true(WIFSIGNALED(status));
	assert_int_equal(WTERMSIG(status), SIGSYS);
}

static void executing_a_program_is_the_end(void **state)
{
	(void)state;
	expect_sigsys(executes);
}

static int sockets_and_memory(void)
{
	confine_calls(few);
	if (has("calls: off"))
		return 0;
	if (socket(AF_INET, SOCK_STREAM, 0) < 0 ||
	    socket(AF_UNIX, SOCK_STREAM, 0) < 0)
		return 1;
	if (socket(AF_NETLINK, SOCK_RAW, 0) >= 0 || errno != EPERM)
		return 2;
	if (mmap(NULL, 4096, PROT_READ | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS,
		 -1, 0) != MAP_FAILED)
		return 3;
	return mmap(NULL, 4096, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1,
		    0) == MAP_FAILED;
}

static void sockets_are_of_three_families_and_memory_is_data(void **state)
{
	(void)state;
	assert_true(went_well(sockets_and_memory));
}

static void close_watched(struct ev_loop *loop, ev_io *io, int events)
{
	(void)events;
	ev_io_stop(loop, io);
	close(io->fd);
}

static int closes_a_shared_descriptor(void)
{
	static const char *const calls[] = {"@epoll", "@close", "@fcntl", NULL};
	struct ev_loop *loop = ev_loop_new(EVBACKEND_EPOLL);
	int ends[2];
	ev_io io;

	if (loop == NULL || pipe(ends) != 0)
		return 1;
	ev_io_init(&io, close_watched, dup(ends[1]), EV_WRITE);
	ev_io_start(loop, &io);
	confine_calls(calls);
	for (int i = 0; i < 4; i++)
		ev_run(loop, EVRUN_NOWAIT);
	return ev_is_active(&io);
}

static void a_loop_survives_an_event_for_a_closed_descriptor(void **state)
{
	(void)state;
	assert_true(went_well(closes_a_shared_descriptor));
}

static int pipe_fds[2];

static void *try_elsewhere(void *unused)
{
	char go;

	(void)unused;
	if (read(pipe_fds[0], &go, 1) != 1)
		return (void *)1;
	return (void *)(intptr_t)!(mkdir("x", 0700) != 0 && errno == EPERM);
}

static int threads(void)
{
	pthread_t thread;
	void *failed;

	if (pipe(pipe_fds) != 0 ||
	    pthread_create(&thread, NULL, try_elsewhere, NULL) != 0)
		return 1;
	confine_calls(few);
	if (has("calls: off"))
		return 0;
	if (write(pipe_fds[1], "g", 1) != 1)
		return 1;
	pthread_join(thread, &failed);
	return failed != NULL;
}

static void calls_are_refused_in_threads_that_were_there_before(void **state)
{
	(void)state;
	assert_true(went_well(threads));
}

static bool opens(const char *path, int flags)
{
	int fd = open(path, flags | O_CLOEXEC, 0600);

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

static int files(void)
{
	static const struct confine_path dirs[] = {{"a", CONFINE_ALL},
						   {"b", CONFINE_ALL},
						   {"absent", CONFINE_ALL},
						   {.path = NULL}};

	if (!opens("outside", O_CREAT | O_WRONLY) || mkdir("a", 0700) != 0 ||
	    mkdir("b", 0700) != 0)
		return 1;
	confine_files(dirs);
	if (has("files: off"))
		return 0;
	if (!opens("a/f", O_CREAT | O_RDWR) || rename("a/f", "b/f") != 0 ||
	    unlink("b/f") != 0)
		return 2;
	if (opens("outside", O_RDONLY) || errno != EACCES)
		return 3;
	if (opens("new", O_CREAT | O_WRONLY) || unlink("outside") == 0)
		return 4;
	if (opens("/etc/passwd", O_RDONLY) || opens("/dev/zero", O_RDONLY))
		return 5;
	return !opens("/proc/self/status", O_RDONLY) ||
	       opens("/proc/self/comm", O_WRONLY);
}

static void only_what_lies_below_is_opened_and_changed(void **state)
{
	char folder[] = "/tmp/raftfs-confine.XXXXXX";

	(void)state;
	assert_non_null(mkdtemp(folder));
	assert_int_equal(chdir(folder), 0);
	assert_true(went_well(files));
	(void)!unlink("outside");
	(void)!rmdir("a");
	(void)!rmdir("b");
	assert_int_equal(rmdir(folder), 0);
}

static int executes_though_allowed(void)
{
	setenv("RAFTFS_ALLOW", "execve", 1);
	return executes();
}

static void the_user_cannot_allow_a_deadly_call(void **state)
{
	(void)state;
	expect_sigsys(executes_though_allowed);
}

static int receives_sigsys(void)
{
	confine_calls(few);
	if (has("calls: off"))
		return OFF_HERE;
	raise(SIGSYS);
	return 1;
}

static void sigsys_of_another_origin_ends_the_process(void **state)
{
	(void)state;
	expect_sigsys(receives_sigsys);
}

static int records_a_refusal(void)
{
	struct refusals set;

	if (refused() != 0)
		return 1;
	(void)syscall(SYS_getppid);
	refusals_get(&set);
	return !has("calls: off") &&
	       (!set.call[SYS_getppid] || set.call[SYS_getpid]);
}

static void a_refused_call_is_recorded(void **state)
{
	(void)state;
	assert_true(went_well(records_a_refusal));
}

static int threads_that_block_all(void)
{
	sigset_t all;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, NULL);
	return threads();
}

static void a_thread_that_blocks_sigsys_survives_a_refusal(void **state)
{
	(void)state;
	assert_true(went_well(threads_that_block_all));
}

static void *do_nothing(void *unused)
{
	return unused;
}

/* The C library blocks all signals around clone(2). */
static int starts_a_thread(void)
{
	pthread_t thread;

	confine_calls((const char *const[]){NULL});
	return !has("calls: off") &&
	       pthread_create(&thread, NULL, do_nothing, NULL) == 0;
}

static void a_refused_thread_does_not_end_the_process(void **state)
{
	(void)state;
	assert_true(went_well(starts_a_thread));
}

static void the_text_says_what_is_off(void **state)
{
	(void)state;
	assert_string_equal(confine_text(), "system calls: off; files: off");
}

static int all_of_a_family(void)
{
	static const char *const calls[] = {"@stat", NULL};
	struct statx extended;
	struct stat status;

	confine_calls(calls);
	return syscall(SYS_fstat, 0, &status) != 0 ||
	       syscall(SYS_newfstatat, AT_FDCWD, "/", &status, 0) != 0 ||
	       syscall(SYS_statx, AT_FDCWD, "/", 0, 0, &extended) != 0;
}

static void a_family_allows_each_of_its_calls(void **state)
{
	(void)state;
	assert_true(went_well(all_of_a_family));
}

static int call_of_the_future(void)
{
	confine_calls(few);
	return syscall(511) != -1 || errno != ENOSYS;
}

static void an_unknown_call_fails_as_on_an_older_kernel(void **state)
{
	(void)state;
	assert_true(went_well(call_of_the_future));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_text_says_what_is_off),
		cmocka_unit_test(a_call_that_is_not_listed_fails),
		cmocka_unit_test(executing_a_program_is_the_end),
		cmocka_unit_test(
			sockets_are_of_three_families_and_memory_is_data),
		cmocka_unit_test(
			calls_are_refused_in_threads_that_were_there_before),
		cmocka_unit_test(the_user_cannot_allow_a_deadly_call),
		cmocka_unit_test(sigsys_of_another_origin_ends_the_process),
		cmocka_unit_test(
			a_loop_survives_an_event_for_a_closed_descriptor),
		cmocka_unit_test(a_refused_call_is_recorded),
		cmocka_unit_test(
			a_thread_that_blocks_sigsys_survives_a_refusal),
		cmocka_unit_test(a_refused_thread_does_not_end_the_process),
		cmocka_unit_test(only_what_lies_below_is_opened_and_changed),
		cmocka_unit_test(a_family_allows_each_of_its_calls),
		cmocka_unit_test(an_unknown_call_fails_as_on_an_older_kernel),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
