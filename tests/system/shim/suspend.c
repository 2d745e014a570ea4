/* A preloaded shim that makes a suspend or a pause of the machine out of a stop
 * of its processes: LD_PRELOAD'ed into one node.
 *
 *	SUSPENDED_FILE	holds, in 20 digits, for how many nanoseconds the
 *			machine was suspended up to now
 *	PAUSED_FILE	the same for pauses of a virtual machine
 *
 * Stop the node's processes, add the length of the stop to a file in place,
 * continue them. In a suspend, CLOCK_MONOTONIC and CLOCK_MONOTONIC_RAW stood
 * still for them, but CLOCK_BOOTTIME and CLOCK_REALTIME did not. In a pause all
 * four stood still, and only the time stamp counter ran on.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

static const char *suspended = "";
static const char *paused = "";

static const char *map_digits(const char *variable)
{
	const char *path = getenv(variable);
	int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;

	if (fd < 0)
		return "";
	const char *map = mmap(NULL, 4096, PROT_READ, MAP_SHARED, fd, 0);

	close(fd);
	return map != MAP_FAILED ? map : "";
}

/* Before the process gives up its files. */
__attribute__((constructor)) static void map_files(void)
{
	suspended = map_digits("SUSPENDED_FILE");
	paused = map_digits("PAUSED_FILE");
}

int clock_gettime(clockid_t id, struct timespec *now);

int clock_gettime(clockid_t id, struct timespec *now)
{
	static int (*real)(clockid_t, struct timespec *);

	if (!real)
		real = (int (*)(clockid_t, struct timespec *))dlsym(
			RTLD_NEXT, "clock_gettime");
	int status = real(id, now);

	if (status != 0 || id < 0 || id == CLOCK_PROCESS_CPUTIME_ID ||
	    id == CLOCK_THREAD_CPUTIME_ID)
		return status;
	long long ns = now->tv_sec * 1000000000LL + now->tv_nsec -
		       strtoll(paused, NULL, 10);

	if (id != CLOCK_REALTIME && id != CLOCK_BOOTTIME &&
	    id != CLOCK_REALTIME_COARSE)
		ns -= strtoll(suspended, NULL, 10);
	now->tv_sec = ns / 1000000000;
	now->tv_nsec = ns % 1000000000;
	return 0;
}

/* The mount's timers are of CLOCK_BOOTTIME, and the kernel's has lost nothing.
 */
int timer_settime(timer_t timer, int flags, const struct itimerspec *when,
		  struct itimerspec *before)
{
	__typeof__(timer_settime) *real = dlsym(RTLD_NEXT, "timer_settime");
	struct itimerspec later = *when;
	long long ns =
		when->it_value.tv_sec * 1000000000LL + when->it_value.tv_nsec;

	if ((flags & TIMER_ABSTIME) && ns != 0)
		ns += strtoll(paused, NULL, 10);
	later.it_value = (struct timespec){ns / 1000000000, ns % 1000000000};
	return real(timer, flags, &later, before);
}
