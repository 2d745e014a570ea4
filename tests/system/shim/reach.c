/* A preloaded shim that tells what a running daemon can reach. At the first
 * epoll_wait() it tries to open each file of REACH_FILES (separated by colons)
 * and to make a stream socket, and prints a line for each success:
 *
 *	reach: PROGRAM reads PATH | writes PATH | streams | done
 *
 * It also makes system calls that are on no list: getppid() in the loop,
 * getpgid() in a thread that syncs, getsid() where a file's mode is set. */
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static void say(const char *what, const char *path)
{
	fprintf(stderr, "reach: %s %s%s\n", program_invocation_short_name, what,
		path);
}

static void say_if_open(int fd, const char *what, const char *path)
{
	if (fd < 0)
		return;
	say(what, path);
	close(fd);
}

static void try_all(void)
{
	const char *files = getenv("REACH_FILES");
	char list[4096];

	snprintf(list, sizeof(list), "%s", files != NULL ? files : "");
	for (char *rest = list; rest != NULL;) {
		const char *path = strsep(&rest, ":");

		say_if_open(open(path, O_RDONLY | O_CLOEXEC), "reads ", path);
		say_if_open(open(path, O_WRONLY | O_CLOEXEC), "writes ", path);
	}
	say_if_open(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), "streams",
		    "");
	if (syscall(SYS_getppid) == -1 && errno == EPERM)
		say("got EPERM", "");
	say("done", "");
}

int epoll_wait(int fd, struct epoll_event *events, int most, int timeout_ms)
{
	static bool tried;

	if (!tried) {
		tried = true;
		try_all();
	}
	(void)syscall(SYS_getppid);
	return epoll_pwait(fd, events, most, timeout_ms, NULL);
}

int fdatasync(int fd)
{
	if (gettid() != getpid())
		(void)syscall(SYS_getpgid, 0);
	return (int)syscall(SYS_fdatasync, fd);
}

int fchmod(int fd, mode_t mode)
{
	(void)syscall(SYS_getsid, 0);
	return (int)syscall(SYS_fchmod, fd, mode);
}
