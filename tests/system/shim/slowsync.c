/* A preloaded shim that gives a process a slow disk: every fdatasync(), fsync()
 * and msync() takes longer by as many milliseconds as the file SLOWSYNC_FILE
 * says at that moment; none without the file. With SLOWSYNC_BELOW, only the
 * files whose path begins with that text are slow, and no msync() is. */
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "allow.h"

__attribute__((constructor)) static void widen_sandbox(void)
{
	allow_beside("SLOWSYNC_FILE");
	if (getenv("SLOWSYNC_BELOW") != NULL)
		allow("@readlink");
}

static bool is_slow(int fd)
{
	const char *below = getenv("SLOWSYNC_BELOW");
	char link[32];
	char path[PATH_MAX] = "";

	if (below == NULL)
		return true;
	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	return readlink(link, path, sizeof(path) - 1) > 0 &&
	       strncmp(path, below, strlen(below)) == 0;
}

/* synced_fd: -1 for a mapping. */
static void wait_for_the_disk(int synced_fd)
{
	const char *path = is_slow(synced_fd) ? getenv("SLOWSYNC_FILE") : NULL;
	int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	char text[16] = "";
	long ms;

	if (fd < 0)
		return;
	if (read(fd, text, sizeof(text) - 1) < 0)
		text[0] = '\0';
	close(fd);
	ms = atol(text);
	nanosleep(&(struct timespec){ms / 1000, ms % 1000 * 1000000}, NULL);
}

int fdatasync(int fd)
{
	static int (*real)(int);

	if (!real)
		real = (int (*)(int))dlsym(RTLD_NEXT, "fdatasync");
	wait_for_the_disk(fd);
	return real(fd);
}

int fsync(int fd)
{
	static int (*real)(int);

	if (!real)
		real = (int (*)(int))dlsym(RTLD_NEXT, "fsync");
	wait_for_the_disk(fd);
	return real(fd);
}

int msync(void *from, size_t bytes, int flags)
{
	static int (*real)(void *, size_t, int);

	if (!real)
		real = (int (*)(void *, size_t, int))dlsym(RTLD_NEXT, "msync");
	wait_for_the_disk(-1);
	return real(from, bytes, flags);
}
