/* Clock readings, through the vDSO. */
#include "common/os/clock.h"

#include <time.h>

#include "common/os/vmclock.h"

/* A pair of readings that took longer than this was interrupted. */
#define PAIR_NS	  (CLOCK_SLEEP_UNSEEN_NS / 4)
#define PAIRS_MAX 100

static int64_t in_ns(const struct timespec *time)
{
	return (int64_t)time->tv_sec * 1000000000 + time->tv_nsec;
}

static int64_t read_ns(clockid_t id)
{
	struct timespec now;

	/* Simulated clocks may have no boot time: then raw stands in for it,
	 * and shows no suspend. */
	if (clock_gettime(id, &now) != 0)
		clock_gettime(CLOCK_MONOTONIC_RAW, &now);
	return in_ns(&now);
}

int64_t clock_raw_ns(void)
{
	return read_ns(CLOCK_MONOTONIC_RAW);
}

int64_t clock_wall_ns(void)
{
	return read_ns(CLOCK_REALTIME);
}

int64_t clock_monotonic_ns(void)
{
	return read_ns(CLOCK_MONOTONIC);
}

int64_t clock_process_ns(void)
{
	return read_ns(CLOCK_PROCESS_CPUTIME_ID);
}

int64_t clock_slewed_boot_ns(void)
{
	const int64_t boot_ns = read_ns(CLOCK_BOOTTIME);

	return boot_ns + vmclock_leap_ns();
}

/* Sets *most_ns to an upper limit of the time in suspend. False: there is no
 * boot time. */
static bool read_most(int64_t *boot_ns, int64_t *most_ns)
{
	struct timespec before, boot;

	if (clock_gettime(CLOCK_MONOTONIC, &before) != 0 ||
	    clock_gettime(CLOCK_BOOTTIME, &boot) != 0)
		return false;
	*boot_ns = in_ns(&boot);
	*most_ns = *boot_ns - in_ns(&before);
	return true;
}

/* The lower limit, from the same reading of boot time. */
static int64_t read_least_ns(int64_t boot_ns)
{
	return boot_ns - clock_monotonic_ns();
}

int64_t clock_suspended_ns(void)
{
	int64_t best_ns = 0;
	int64_t width_ns = INT64_MAX;

	for (int i = 0; i < PAIRS_MAX && width_ns > PAIR_NS; i++) {
		int64_t boot_ns, most_ns;

		if (!read_most(&boot_ns, &most_ns))
			return 0;
		const int64_t least_ns = read_least_ns(boot_ns);

		if (most_ns - least_ns < width_ns) {
			width_ns = most_ns - least_ns;
			best_ns = least_ns;
		}
	}
	return best_ns != 0 ? best_ns : 1;
}

/* An interrupted reading proves neither answer, and is repeated. */
bool clock_suspended_since(int64_t suspended_ns)
{
	if (suspended_ns == 0)
		return false;
	for (int i = 0; i < PAIRS_MAX; i++) {
		int64_t boot_ns, most_ns;

		if (!read_most(&boot_ns, &most_ns) ||
		    most_ns - suspended_ns <= CLOCK_SLEEP_UNSEEN_NS)
			return false;
		if (read_least_ns(boot_ns) - suspended_ns >
		    CLOCK_SLEEP_UNSEEN_NS)
			break;
	}
	return true;
}
