/* The clock of leases. It is apart from the readings in clock.c, so that the
 * simulator can replace those and still run it. */
#include "common/os/clock.h"

#include "common/os/vmclock.h"

/* Each reading covers the gaps of the one before it, so the order matters. */
int64_t clock_boot_ns(void)
{
	const int64_t raw_ns = clock_raw_ns();
	const int64_t boot_ns = raw_ns + clock_slept_steady_ns();

	return boot_ns + vmclock_leap_ns();
}
