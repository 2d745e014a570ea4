/* A preloaded shim for gpsd. It makes the pseudo-terminal of gpsfake, by the
 * name /run/ttyS0, a serial port whose DCD line has a pulse each second, 0.25 s
 * after the wall clock's. gpsd gives time only from such a port. */
#include <dlfcn.h>
#include <stdarg.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <time.h>

#define SECOND_NS 1000000000L
#define RISE_NS	  250000000L
#define WIDTH_NS  100000000L

static long phase_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return (now.tv_nsec + SECOND_NS - RISE_NS) % SECOND_NS;
}

int stat(const char *path, struct stat *status)
{
	int (*real)(const char *, struct stat *) =
		(int (*)(const char *, struct stat *))dlsym(RTLD_NEXT, "stat");
	int result = real(path, status);

	if (result == 0 && strcmp(path, "/run/ttyS0") == 0)
		status->st_rdev = makedev(4, 64);
	return result;
}

int ioctl(int fd, unsigned long request, ...)
{
	int (*real)(int, unsigned long, ...) =
		(int (*)(int, unsigned long, ...))dlsym(RTLD_NEXT, "ioctl");
	const long now_ns = phase_ns();
	va_list args;

	va_start(args, request);
	void *data = va_arg(args, void *);

	va_end(args);
	if (request == TIOCMGET) {
		*(int *)data = now_ns < WIDTH_NS ? TIOCM_CD : 0;
		return 0;
	}
	if (request != TIOCMIWAIT)
		return real(fd, request, data);
	const long edge_ns = now_ns < WIDTH_NS ? WIDTH_NS : SECOND_NS;

	struct timespec left = {(edge_ns - now_ns) / SECOND_NS,
				(edge_ns - now_ns) % SECOND_NS};

	/* setgid(2) interrupts each thread. */
	while (nanosleep(&left, &left) != 0)
		continue;
	return 0;
}
