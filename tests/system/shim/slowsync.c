/* A preloaded shim that gives a process a slow disk: every fdatasync(), fsync()
 * and msync() takes longer by as many milliseconds as the file SLOWSYNC_FILE
 * says at that moment; none without the file. */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "allow.h"

__attribute__((constructor)) static void widen_sandbox(void)
{
	allow_beside("SLOWSYNC_FILE");
}

static void wait_for_the_disk(void)
{
	const char *path = getenv("SLOWSYNC_FILE");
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
	wait_for_the_disk();
	return real(fd);
}

int fsync(int fd)
{
	static int (*real)(int);

	if (!real)
		real = (int (*)(int))dlsym(RTLD_NEXT, "fsync");
	wait_for_the_disk();
	return real(fd);
}

int msync(void *from, size_t bytes, int flags)
{
	static int (*real)(void *, size_t, int);

	if (!real)
		real = (int (*)(void *, size_t, int))dlsym(RTLD_NEXT, "msync");
	wait_for_the_disk();
	return real(from, bytes, flags);
}
