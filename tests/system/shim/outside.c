/* Preloaded before clknetsim.so, which cannot stop a host. So the world around
 * that host jumps ahead instead. The simulator steps the wall clocks of the
 * other hosts, and this shim does the rest.
 *
 *	OUTSIDE_JUMP_S	 on the other hosts: the length of the pause. Their
 *			 monotonic and raw clocks jump with the wall clock.
 *	OUTSIDE_SEEN_S	 on the paused host: the monotonic time from which it
 *			 knows of the pause. The simulator has no time stamp
 *			 counter, so the host sees a suspend of a millisecond,
 *			 which timesyncd handles in the same way.
 */
#include <dlfcn.h>
#include <stdint.h>
#include <stdlib.h>
#include <time.h>

#define NS_PER_SEC 1'000'000'000
#define SUSPEND_NS 1'000'000

static int (*real)(clockid_t, struct timespec *);

static int64_t read_ns(clockid_t id)
{
	struct timespec now = {0};

	real(id, &now);
	return now.tv_sec * NS_PER_SEC + now.tv_nsec;
}

static int64_t setting_ns(const char *name)
{
	const char *text = getenv(name);

	return text != NULL ? (int64_t)(strtod(text, NULL) * NS_PER_SEC) : 0;
}

static int64_t jumped_ns(void)
{
	static int64_t first_ns;
	const int64_t jump_ns = setting_ns("OUTSIDE_JUMP_S");
	const int64_t apart_ns =
		read_ns(CLOCK_REALTIME) - read_ns(CLOCK_MONOTONIC);

	if (first_ns == 0)
		first_ns = apart_ns;
	return apart_ns - first_ns > jump_ns / 2 ? jump_ns : 0;
}

int clock_gettime(clockid_t id, struct timespec *now)
{
	const int64_t seen_ns = setting_ns("OUTSIDE_SEEN_S");
	int64_t now_ns;

	if (real == NULL)
		real = dlsym(RTLD_NEXT, "clock_gettime");
	if (id != CLOCK_MONOTONIC && id != CLOCK_MONOTONIC_RAW &&
	    id != CLOCK_BOOTTIME)
		return real(id, now);
	now_ns = read_ns(id == CLOCK_BOOTTIME ? CLOCK_MONOTONIC : id) +
		 jumped_ns();
	if (id == CLOCK_BOOTTIME && seen_ns != 0 && now_ns >= seen_ns)
		now_ns += SUSPEND_NS;
	*now = (struct timespec){now_ns / NS_PER_SEC, now_ns % NS_PER_SEC};
	return 0;
}
