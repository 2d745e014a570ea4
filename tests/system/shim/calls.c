/* A preloaded shim that notes when a process moves bytes: each call is a line of
 * fixed length in the file PID of the directory CALLS_DIR,
 *
 *	NANOSECONDS PID WHAT
 *
 * NUL behind the last. WHAT is got (a read that returned), hand (sendmsg begun),
 * give and gave (a write begun and done), page (pwrite), sync and done. Wake-ups
 * by eventfd and the like, 8 bytes, are left out. */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "allow.h"

__attribute__((constructor)) static void widen_sandbox(void)
{
	allow("@ftruncate");
	allow(getenv("CALLS_DIR"));
}

#define LINE_BYTES 40
#define LINES	   400000
#define SMALL	   8

static char *lines;
static uint64_t line_count;
static pid_t owner;

static void open_lines(void)
{
	const char *dir = getenv("CALLS_DIR");
	size_t bytes = (size_t)LINE_BYTES * LINES + 1;
	char path[512];
	int fd;

	owner = getpid();
	lines = NULL;
	line_count = 0;
	if (dir == NULL)
		return;
	snprintf(path, sizeof(path), "%s/%d", dir, owner);
	fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		return;
	if (ftruncate(fd, (off_t)bytes) == 0) {
		void *map = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
				 MAP_SHARED, fd, 0);

		lines = map == MAP_FAILED ? NULL : map;
	}
	close(fd);
}

static void note(const char *what, ssize_t bytes)
{
	struct timespec now;
	char line[LINE_BYTES + 1];
	uint64_t at;

	if (bytes <= SMALL)
		return;
	if (owner != getpid()) /* also in a child */
		open_lines();
	if (lines == NULL)
		return;
	clock_gettime(CLOCK_MONOTONIC, &now);
	at = __atomic_fetch_add(&line_count, 1, __ATOMIC_RELAXED);
	if (at >= LINES)
		return;
	snprintf(line, sizeof(line), "%020lld %010d %-7s\n",
		 (long long)now.tv_sec * 1000000000 + now.tv_nsec, owner, what);
	for (int i = 0; i < LINE_BYTES; i++)
		lines[at * LINE_BYTES + (uint64_t)i] = line[i];
}

#define REAL(name) static __typeof__(&name) real;                              \
	if (!real)                                                             \
		real = (__typeof__(&name))dlsym(RTLD_NEXT, #name)

ssize_t read(int fd, void *to, size_t bytes)
{
	REAL(read);
	ssize_t n = real(fd, to, bytes);

	note("got", n);
	return n;
}

ssize_t recv(int fd, void *to, size_t bytes, int flags)
{
	REAL(recv);
	ssize_t n = real(fd, to, bytes, flags);

	note("got", n);
	return n;
}

ssize_t recvmsg(int fd, struct msghdr *message, int flags)
{
	REAL(recvmsg);
	ssize_t n = real(fd, message, flags);

	note("got", n);
	return n;
}

ssize_t write(int fd, const void *from, size_t bytes)
{
	REAL(write);
	note("give", (ssize_t)bytes);
	ssize_t n = real(fd, from, bytes);

	note("gave", n);
	return n;
}

ssize_t send(int fd, const void *from, size_t bytes, int flags)
{
	REAL(send);
	note("give", (ssize_t)bytes);
	ssize_t n = real(fd, from, bytes, flags);

	note("gave", n);
	return n;
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
	REAL(sendmsg);
	note("hand", SMALL + 1);
	return real(fd, message, flags);
}

ssize_t pwrite(int fd, const void *from, size_t bytes, off_t at)
{
	REAL(pwrite);
	note("page", (ssize_t)bytes);
	return real(fd, from, bytes, at);
}

int fdatasync(int fd)
{
	REAL(fdatasync);
	note("sync", SMALL + 1);
	int result = real(fd);

	note("done", SMALL + 1);
	return result;
}
