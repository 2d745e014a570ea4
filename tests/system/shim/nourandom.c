/* Preloaded before clknetsim.so: two calls that it cannot simulate fail. */
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/timerfd.h>

/* clknetsim would abort at TFD_CLOEXEC. */
int timerfd_create(int clock, int flags)
{
	(void)clock;
	(void)flags;
	errno = ENOSYS;
	return -1;
}

/* For /dev/urandom, clknetsim returns a pointer that is no FILE, and c-ares
 * would pass it to setvbuf(). */
FILE *fopen(const char *path, const char *mode)
{
	FILE *(*next)(const char *, const char *) = dlsym(RTLD_NEXT, "fopen");

	if (strcmp(path, "/dev/urandom") != 0)
		return next(path, mode);
	errno = ENOENT;
	return NULL;
}
