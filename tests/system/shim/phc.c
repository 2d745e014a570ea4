/* A preloaded shim that makes a PTP hardware clock out of a regular file. The
 * file holds one line, which a test may rewrite in place:
 *
 *	METHOD NANOSECONDS
 *
 * The clock is so far ahead of the wall clock. METHOD is the only ioctl that
 * its driver has: precise, extended or plain. With "gone" it was unplugged.
 */
#include <dlfcn.h>
#include <errno.h>
#include <linux/ptp_clock.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

static struct ptp_clock_time read_clock(clockid_t id, long long ahead_ns)
{
	struct timespec now;

	clock_gettime(id, &now);
	long long ns = now.tv_sec * 1000000000LL + now.tv_nsec + ahead_ns;

	return (struct ptp_clock_time){.sec = ns / 1000000000,
				       .nsec = (unsigned)(ns % 1000000000)};
}

static long long in_ns(struct ptp_clock_time time)
{
	return time.sec * 1000000000LL + time.nsec;
}

/* The kernel takes all at one instant, so an interrupted try is repeated. */
static void read_precise(struct ptp_sys_offset_precise *got, long long ahead_ns)
{
	do {
		got->sys_monoraw = read_clock(CLOCK_MONOTONIC_RAW, 0);
		got->sys_realtime = read_clock(CLOCK_REALTIME, 0);
		got->device = read_clock(CLOCK_REALTIME, ahead_ns);
	} while (in_ns(read_clock(CLOCK_MONOTONIC_RAW, 0)) -
			 in_ns(got->sys_monoraw) >
		 20000);
}

static void read_extended(struct ptp_sys_offset_extended *got,
			  long long ahead_ns)
{
	for (unsigned i = 0; i < got->n_samples; i++)
		for (int k = 0; k < 3; k++)
			got->ts[i][k] = read_clock(CLOCK_REALTIME,
						   k == 1 ? ahead_ns : 0);
}

static void read_plain(struct ptp_sys_offset *got, long long ahead_ns)
{
	for (unsigned i = 0; i <= 2 * got->n_samples; i++)
		got->ts[i] = read_clock(CLOCK_REALTIME, i % 2 ? ahead_ns : 0);
}

static int answer(const char *line, unsigned long request, void *data)
{
	long long ahead_ns = strtoll(line + strcspn(line, " "), NULL, 10);

	if (request == PTP_SYS_OFFSET_PRECISE && strstr(line, "precise")) {
		read_precise(data, ahead_ns);
	} else if (request == PTP_SYS_OFFSET_EXTENDED &&
		   strstr(line, "extended")) {
		read_extended(data, ahead_ns);
	} else if (request == PTP_SYS_OFFSET && strstr(line, "plain")) {
		read_plain(data, ahead_ns);
	} else {
		errno = strstr(line, "gone") ? ENODEV : EOPNOTSUPP;
		return -1;
	}
	return 0;
}

int ioctl(int fd, unsigned long request, ...)
{
	int (*real)(int, unsigned long, ...) =
		(int (*)(int, unsigned long, ...))dlsym(RTLD_NEXT, "ioctl");
	char line[64] = "";
	va_list args;

	va_start(args, request);
	void *data = va_arg(args, void *);

	va_end(args);
	if (_IOC_TYPE(request) == PTP_CLK_MAGIC &&
	    pread(fd, line, sizeof(line) - 1, 0) > 0)
		return answer(line, request, data);
	return real(fd, request, data);
}
