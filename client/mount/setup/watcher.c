/* Both sides of the watcher. It gets the connection's abort file of fusectl as
 * a descriptor, because a later mount may get the same device number. */
#include "client/mount/setup/watcher.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/mount/setup/mountinfo.h"
#include "common/os/log.h"
#include "common/os/process.h"

#define CONNECTIONS  "/sys/fs/fuse/connections"
#define DEATH_SIGNAL SIGUSR1

static volatile sig_atomic_t abort_fd = -1;
static pid_t child;

static void abort_connection(int fd)
{
	(void)!write(fd, "1", 1);
}

/* The signal comes when the mount's main thread has ended. A pipe or a pidfd
 * would wait for all threads, also for the one that hangs. */
int watcher_main(int argc, char **argv)
{
	siginfo_t info = {.si_pid = 0};
	sigset_t death;
	pid_t mount;

	if (argc != 2 || !process_parse_pid(argv[1], &mount))
		return EXIT_FAILURE;
	sigemptyset(&death);
	sigaddset(&death, DEATH_SIGNAL);
	if (prctl(PR_SET_NAME, WATCHER_NAME) != 0 ||
	    prctl(PR_SET_PDEATHSIG, DEATH_SIGNAL) != 0)
		return EXIT_FAILURE;
	while (info.si_pid != mount && getppid() == mount)
		(void)sigwaitinfo(&death, &info);
	abort_connection(STDOUT_FILENO);
	return EXIT_SUCCESS;
}

/* --- the mount's process --- */

/* Root can mount fusectl without a directory, if the host has not mounted it.
 */
static int open_in_own_fusectl(const char *name)
{
	const int context = fsopen("fusectl", FSOPEN_CLOEXEC);
	int root = -1, fd = -1;

	if (context < 0)
		return -1;
	if (fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0)
		root = fsmount(context, FSMOUNT_CLOEXEC, 0);
	if (root >= 0) {
		fd = openat(root, name, O_WRONLY | O_CLOEXEC);
		close(root);
	}
	close(context);
	return fd;
}

static int open_abort_file(const char *mountpoint)
{
	struct mountinfo info;
	char path[64];

	errno = ENOENT;
	if (!mountinfo_find(mountpoint, &info))
		return -1;
	snprintf(path, sizeof(path), CONNECTIONS "/%u/abort",
		 minor(info.device));
	const int fd = open(path, O_WRONLY | O_CLOEXEC);

	return fd >= 0 ? fd : open_in_own_fusectl(path + sizeof(CONNECTIONS));
}

/* The child blocks all signals and has its own session, so that it outlives a
 * signal to the mount's group. It keeps none of the mount's files open. Returns
 * an errno. */
static int spawn(void)
{
	char pid[16];
	char *const argv[] = {WATCHER_NAME, pid, NULL};
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attr;
	sigset_t all;

	snprintf(pid, sizeof(pid), "%d", (int)getpid());
	sigfillset(&all);
	posix_spawnattr_init(&attr);
	posix_spawnattr_setsigmask(&attr, &all);
	posix_spawnattr_setflags(&attr,
				 POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK);
	posix_spawn_file_actions_init(&files);
	int eno = ENOMEM;

	if (!posix_spawn_file_actions_adddup2(&files, abort_fd,
					      STDOUT_FILENO) &&
	    !posix_spawn_file_actions_addclose(&files, STDIN_FILENO) &&
	    !posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO))
		eno = posix_spawn(&child, "/proc/self/exe", &files, &attr, argv,
				  environ);
	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attr);
	return eno;
}

static void on_crash(int number)
{
	abort_connection(abort_fd);
	(void)raise(number);
}

/* A core dump waits for all threads before any ends, so the child would hear
 * nothing. The handlers of a sanitizer stay. */
static void abort_before_core_dumps(void)
{
	static const int numbers[] = {SIGABRT, SIGBUS,	SIGFPE, SIGILL,
				      SIGQUIT, SIGSEGV, SIGSYS, SIGTRAP};
	const struct sigaction action = {.sa_handler = on_crash,
					 .sa_flags = (int)SA_RESETHAND};
	struct sigaction before;

	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		if (sigaction(numbers[i], NULL, &before) == 0 &&
		    before.sa_handler == SIG_DFL)
			(void)sigaction(numbers[i], &action, NULL);
}

void watcher_start(const char *mountpoint)
{
	abort_fd = open_abort_file(mountpoint);
	if (abort_fd >= 0)
		abort_before_core_dumps();
	if (abort_fd < 0 || (errno = spawn()) != 0)
		log_errno("lease: if this mount is killed, programs may hang "
			  "until \"umount -f\"; cannot %s",
			  abort_fd < 0 ? "open its abort file in " CONNECTIONS
				       : "start " WATCHER_NAME);
}

void watcher_stop(void)
{
	const int fd = abort_fd;

	if (fd < 0)
		return;
	abort_connection(fd);
	abort_fd = -1;
	close(fd);
	if (child > 0 && kill(child, SIGKILL) == 0)
		(void)waitpid(child, NULL, 0);
}
