/* For unit tests: a machine that can be suspended or paused. Include it in one
 * file of a test program; its clock_gettime() stands in for the C library's. */
#ifndef RAFTFS_TESTS_UNIT_COMMON_SUSPENDED_H
#define RAFTFS_TESTS_UNIT_COMMON_SUSPENDED_H

#include <stdint.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "common/units.h"

static int64_t suspended_ns;
static int64_t stood_still_ns;
/* If not 0, a reading of the raw clock is preempted for so long, and halves it. */
static useconds_t preempted_us;
static int64_t frozen_raw_ns; /* if not 0, what the raw clock shows */
/* Seconds that a time daemon has added to CLOCK_MONOTONIC and
 * CLOCK_BOOTTIME. */
static time_t slewed_s;

/* Simulates a suspend of this length: the monotonic clocks fall behind
 * CLOCK_BOOTTIME and CLOCK_REALTIME. */
static void suspend_for(int64_t ns)
{
	suspended_ns += ns;
}

/* Simulates a pause of the virtual machine: all clocks stand still while this
 * sleeps, but the time stamp counter runs on. */
static inline void pause_for(int64_t ns)
{
	struct timespec before, after;

	clock_gettime(CLOCK_MONOTONIC_RAW, &before);
	usleep((useconds_t)(ns / NS_PER_US));
	clock_gettime(CLOCK_MONOTONIC_RAW, &after);
	stood_still_ns += (after.tv_sec - before.tv_sec) * NS_PER_SEC +
			  after.tv_nsec - before.tv_nsec;
}

int clock_gettime(clockid_t id, struct timespec *now)
{
	long status = syscall(SYS_clock_gettime, id, now);

	if (id == CLOCK_MONOTONIC_RAW && preempted_us != 0) {
		usleep(preempted_us);
		preempted_us /= 2;
	}
	if (status == 0 && id != CLOCK_PROCESS_CPUTIME_ID)
		*now = units_to_timespec(now->tv_sec * NS_PER_SEC + now->tv_nsec -
				      stood_still_ns);
	if (status == 0 && (id == CLOCK_MONOTONIC || id == CLOCK_MONOTONIC_RAW)) {
		int64_t ns = now->tv_sec * NS_PER_SEC + now->tv_nsec -
			     suspended_ns;

		now->tv_sec = ns / NS_PER_SEC;
		now->tv_nsec = ns % NS_PER_SEC;
	}
	if (status == 0 && (id == CLOCK_MONOTONIC || id == CLOCK_BOOTTIME))
		now->tv_sec += slewed_s;
	if (id == CLOCK_MONOTONIC_RAW && frozen_raw_ns != 0)
		*now = units_to_timespec(frozen_raw_ns);
	return (int)status;
}

#endif
