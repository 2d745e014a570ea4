/* The order in which the clocks are read, so that no suspend is missed. */
#include "client/mount/delegation/deleg_lease.h"

#include "common/os/clock.h"

/* The rest of the lease is the time for an election, or for a slow disk. */
#define RENEW_AFTER_PART 3

struct holdlease_start holdlease_now(void)
{
	const int64_t slept_ns = clock_slept_ns();

	return (struct holdlease_start){.raw_ns = clock_raw_ns(),
					.slept_ns = slept_ns};
}

bool holdlease_is_valid(const struct holdlease *lease)
{
	return clock_raw_ns() < holdlease_end_ns(lease) &&
	       !clock_slept_since(lease->start.slept_ns);
}

int64_t holdlease_due_ns(const struct holdlease *lease)
{
	return lease->start.raw_ns + lease->whole_ns / RENEW_AFTER_PART;
}

int64_t holdlease_end_ns(const struct holdlease *lease)
{
	return lease->start.raw_ns + lease->whole_ns;
}
