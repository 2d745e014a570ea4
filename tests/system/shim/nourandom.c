/* Preloaded before clknetsim.so: fopen() of /dev/urandom fails. clknetsim
 * returns a pointer that is no FILE, and c-ares would pass it to setvbuf(). */
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

FILE *fopen(const char *path, const char *mode)
{
	FILE *(*next)(const char *, const char *) = dlsym(RTLD_NEXT, "fopen");

	if (strcmp(path, "/dev/urandom") != 0)
		return next(path, mode);
	errno = ENOENT;
	return NULL;
}
