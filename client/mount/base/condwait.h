/* Waiting for a condition variable until a time of the raw clock. */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_CONDWAIT_H
#define RAFTFS_CLIENT_MOUNT_BASE_CONDWAIT_H

#include <pthread.h>
#include <stdbool.h>
#include <time.h>

#include "common/os/clock.h"
#include "common/units.h"

/* Waits once, and may return before until_raw_ns. Returns false, without
 * waiting, if that time has already come. The kernel cannot wait by the raw
 * clock, so the monotonic clock measures the remaining time. */
static inline bool condwait_until(pthread_cond_t *cond, pthread_mutex_t *lock,
				  int64_t until_raw_ns)
{
	const int64_t left_ns = until_raw_ns - clock_raw_ns();
	struct timespec until;

	if (left_ns <= 0)
		return false;
	clock_gettime(CLOCK_MONOTONIC, &until);
	const int64_t until_ns =
		units_add_sat(units_from_timespec(until), left_ns);

	until = (struct timespec){until_ns / NS_PER_SEC, until_ns % NS_PER_SEC};
	(void)pthread_cond_clockwait(cond, lock, CLOCK_MONOTONIC, &until);
	return true;
}

#endif
