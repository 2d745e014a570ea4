/* A preloaded shim for a full disk that copies on write, as btrfs does, or whose log
 * has holes: while the file NOSPACE_FILE exists, not even blocks that were
 * preallocated can be written. Writes below raftd's directory fail with ENOSPC. */
#include <dlfcn.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "allow.h"

__attribute__((constructor)) static void widen_sandbox(void)
{
	allow("@access:@readlink");
}

static bool is_full(int fd)
{
	const char *trigger = getenv("NOSPACE_FILE");
	char link[64], path[512];
	ssize_t length;

	if (!trigger || access(trigger, F_OK) != 0)
		return false;
	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	length = readlink(link, path, sizeof(path) - 1);
	if (length < 0)
		return false;
	path[length] = '\0';
	return strstr(path, "/data/raftd/") != NULL;
}

ssize_t pwrite(int fd, const void *data, size_t bytes, off_t at)
{
	static ssize_t (*real)(int, const void *, size_t, off_t);

	if (!real)
		real = (ssize_t (*)(int, const void *, size_t, off_t))dlsym(
			RTLD_NEXT, "pwrite");
	if (is_full(fd)) {
		errno = ENOSPC;
		return -1;
	}
	return real(fd, data, bytes, at);
}
