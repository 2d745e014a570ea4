/* A preloaded shim that gives a process a kernel whose clock is said to be kept
 * by somebody: adjtimex(2), asked without modes, answers what the file
 * KERNELTIME_FILE says at that moment, "MAXERROR_US", or that nothing keeps it
 * where the file is missing or says less than 0. " insert" after the number
 * announces a leap second. Setting anything is refused.
 *
 * With KERNELTIME_CLOCK, the processes that name this file share a simulated
 * CLOCK_REALTIME instead, which adjtimex(2) and clock_settime(2) change. It
 * begins KERNELTIME_START_S seconds ahead of the real one, and makes no leap
 * seconds. No call reaches the real clock.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/timex.h>
#include <time.h>
#include <unistd.h>

#include "allow.h"

#define NS_PER_S INT64_C(1000000000)

/* The clock showed wall_ns at raw_ns, and runs by kernel.tick and .freq. */
static struct simulated {
	atomic_flag busy;
	int64_t raw_ns, wall_ns;
	struct timex kernel;
} *simulated;

static int read_real(clockid_t id, struct timespec *now)
{
	static int (*real)(clockid_t, struct timespec *);

	if (real == NULL)
		real = (int (*)(clockid_t, struct timespec *))dlsym(
			RTLD_NEXT, "clock_gettime");
	return real(id, now);
}

static int64_t real_ns(clockid_t id)
{
	struct timespec now;

	read_real(id, &now);
	return now.tv_sec * NS_PER_S + now.tv_nsec;
}

/* For tests/system/clock/kernelclock.py. */
int64_t kerneltime_real_ns(void)
{
	return real_ns(CLOCK_REALTIME);
}

/* Takes the lock, and returns the simulated time as of *raw_ns. A process that
 * was killed may have left the lock taken, so it is broken after a second. */
static int64_t lock_clock(int64_t *raw_ns)
{
	const struct timex *kernel = &simulated->kernel;
	const int64_t until_ns = real_ns(CLOCK_MONOTONIC_RAW) + NS_PER_S;

	while (atomic_flag_test_and_set(&simulated->busy) &&
	       real_ns(CLOCK_MONOTONIC_RAW) < until_ns)
		;
	*raw_ns = real_ns(CLOCK_MONOTONIC_RAW);
	return simulated->wall_ns +
	       (int64_t)((double)(*raw_ns - simulated->raw_ns) *
			 (kernel->tick / 1e4 + kernel->freq / 65536e6));
}

static void open_clock(const char *path)
{
	const char *start_s = getenv("KERNELTIME_START_S");
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
	int64_t raw_ns;

	if (fd < 0 || ftruncate(fd, sizeof(*simulated)) != 0)
		abort();
	simulated = mmap(NULL, sizeof(*simulated), PROT_READ | PROT_WRITE,
			 MAP_SHARED, fd, 0);
	if (simulated == MAP_FAILED)
		abort();
	close(fd);
	lock_clock(&raw_ns);
	if (simulated->raw_ns == 0) {
		simulated->raw_ns = raw_ns;
		simulated->wall_ns = real_ns(CLOCK_REALTIME) +
				     (start_s ? atoll(start_s) : 0) * NS_PER_S;
		simulated->kernel =
			(struct timex){.tick = 10000, .status = STA_UNSYNC};
	}
	atomic_flag_clear(&simulated->busy);
}

__attribute__((constructor)) static void begin(void)
{
	const char *path = getenv("KERNELTIME_CLOCK");

	allow_beside("KERNELTIME_FILE");
	if (path != NULL)
		open_clock(path);
}

int clock_gettime(clockid_t id, struct timespec *now)
{
	int64_t raw_ns, wall_ns;

	if (simulated == NULL || id != CLOCK_REALTIME)
		return read_real(id, now);
	wall_ns = lock_clock(&raw_ns);
	atomic_flag_clear(&simulated->busy);
	*now = (struct timespec){wall_ns / NS_PER_S, wall_ns % NS_PER_S};
	return 0;
}

static int adjust_simulated(struct timex *change)
{
	struct timex *kernel = &simulated->kernel;
	int64_t raw_ns;

	simulated->wall_ns = lock_clock(&raw_ns);
	simulated->raw_ns = raw_ns;
	if (change->modes & ADJ_SETOFFSET) {
		simulated->wall_ns += change->time.tv_sec * NS_PER_S +
				      change->time.tv_usec * 1000;
		kernel->status |= STA_UNSYNC;
		kernel->maxerror = 16000000;
	}
	if (change->modes & ADJ_FREQUENCY)
		kernel->freq = change->freq;
	if (change->modes & ADJ_TICK)
		kernel->tick = change->tick;
	if (change->modes & ADJ_STATUS)
		kernel->status = change->status;
	if (change->modes & ADJ_MAXERROR)
		kernel->maxerror = change->maxerror;
	if (change->modes & ADJ_TAI)
		kernel->tai = (int)change->constant;
	*change = *kernel;
	atomic_flag_clear(&simulated->busy);
	return change->status & STA_UNSYNC ? TIME_ERROR : TIME_OK;
}

/* As date(1) sets the clock. */
int clock_settime(clockid_t id, const struct timespec *to)
{
	if (simulated == NULL || id != CLOCK_REALTIME) {
		errno = EPERM;
		return -1;
	}
	lock_clock(&simulated->raw_ns);
	simulated->wall_ns = to->tv_sec * NS_PER_S + to->tv_nsec;
	simulated->kernel.status |= STA_UNSYNC;
	simulated->kernel.maxerror = 16000000;
	atomic_flag_clear(&simulated->busy);
	return 0;
}

static long maxerror_us(int *state)
{
	const char *path = getenv("KERNELTIME_FILE");
	int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	char text[32] = "";

	if (fd < 0)
		return -1;
	if (read(fd, text, sizeof(text) - 1) <= 0)
		strcpy(text, "-1");
	close(fd);
	*state = strstr(text, "insert") ? TIME_INS : TIME_OK;
	return atol(text);
}

/* Writes a line, so that a test sees the attempt. */
int clock_adjtime(clockid_t clock, struct timex *kernel)
{
	static const char line[] = "kerneltime: refused to adjust the clock\n";

	(void)clock;
	if (kernel->modes != 0 && simulated == NULL)
		(void)!write(STDERR_FILENO, line, sizeof(line) - 1);
	return adjtimex(kernel);
}

int adjtimex(struct timex *kernel)
{
	int state = TIME_OK;
	long error_us = maxerror_us(&state);

	if (simulated != NULL)
		return adjust_simulated(kernel);
	if (kernel->modes != 0) {
		errno = EPERM;
		return -1;
	}
	memset(kernel, 0, sizeof(*kernel));
	kernel->tick = 10000;
	kernel->status = error_us < 0 ? STA_UNSYNC : STA_PLL;
	kernel->maxerror = error_us < 0 ? 16000000 : error_us;
	kernel->esterror = kernel->maxerror / 10;
	return error_us < 0 ? TIME_ERROR : state;
}
