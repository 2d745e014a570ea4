/* The order in which the clocks are read, so that no suspend is missed. */
#include "client/mount/delegation/deleg_lease.h"

#include "common/os/clock.h"

/* The rest of the lease is the time for an election, or for a slow disk. */
#define RENEW_AFTER_PART 3

struct deleg_lease_start deleg_lease_now(void)
{
	const int64_t slept_ns = clock_slept_ns();

	return (struct deleg_lease_start){.raw_ns = clock_raw_ns(),
					  .slept_ns = slept_ns};
}

bool deleg_lease_is_valid(const struct deleg_lease *lease)
{
	return clock_raw_ns() < deleg_lease_end_ns(lease) &&
	       !clock_slept_since(lease->start.slept_ns);
}

int64_t deleg_lease_due_ns(const struct deleg_lease *lease)
{
	return lease->start.raw_ns + lease->whole_ns / RENEW_AFTER_PART;
}

int64_t deleg_lease_end_ns(const struct deleg_lease *lease)
{
	return lease->start.raw_ns + lease->whole_ns;
}
