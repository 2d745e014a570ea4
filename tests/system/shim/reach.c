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

/* A daemon's child for lookups has the daemon's program name, but its own
 * sandbox. It is reported apart, and makes no call that is on no list. */
static bool is_resolver;

static void note_resolver(void)
{
	char name[32] = "";
	const int fd = open("/proc/self/comm", O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return;
	is_resolver = read(fd, name, sizeof(name) - 1) > 0 &&
		      strcmp(name, "raftfs-resolver\n") == 0;
	close(fd);
}

static void say(const char *what, const char *path)
{
	fprintf(stderr, "reach: %s %s%s\n",
		is_resolver ? "raftfs-resolver" : program_invocation_short_name,
		what, path);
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
	if (!is_resolver && syscall(SYS_getppid) == -1 && errno == EPERM)
		say("got EPERM", "");
	say("done", "");
}

int epoll_wait(int fd, struct epoll_event *events, int most, int timeout_ms)
{
	static bool tried;

	if (!tried) {
		tried = true;
		note_resolver();
		try_all();
	}
	if (!is_resolver)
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
