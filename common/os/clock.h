/* The one place that reads a clock. */
#ifndef RAFTFS_COMMON_OS_CLOCK_H
#define RAFTFS_COMMON_OS_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

/* CLOCK_MONOTONIC_RAW, which nothing steers. All durations are measured on it.
 * It stands still while the machine is suspended. */
int64_t clock_raw_ns(void);

/* CLOCK_REALTIME: for humans. */
int64_t clock_wall_ns(void);

/* The clock of leases and sessions: raw, plus the time slept, plus
 * vmclock_leap_ns(). No time daemon slews it. Its readings mean nothing to the
 * kernel, or to another process unless that is a fork. */
int64_t clock_boot_ns(void);

/* CLOCK_BOOTTIME (raw, if absent) plus vmclock_leap_ns(). Time daemons slew it
 * by up to 10 %, like all timers of the kernel: so no lease may rely on it. */
int64_t clock_slewed_boot_ns(void);

/* CLOCK_MONOTONIC: only for protocols that prescribe it. */
int64_t clock_monotonic_ns(void);

/* The CPU time that this process has used. */
int64_t clock_process_ns(void);

/* The functions below may miss suspends that are shorter than this in total,
 * because they read two clocks one after the other. */
#define CLOCK_SLEEP_UNSEEN_NS 200000

/* For how long the machine has been suspended since it booted: CLOCK_BOOTTIME
 * less CLOCK_MONOTONIC, which are steered alike, so only a suspend changes the
 * difference. Each time namespace adds its own constant. The result is 0 only
 * if this machine cannot tell.
 *
 * To judge a raw duration, read the raw clock first and ask clock_slept_since()
 * afterwards: then the answer covers the whole duration, also when the machine
 * is suspended between the two calls.
 */
int64_t clock_slept_ns(void);

/* Was the machine suspended since clock_slept_ns() returned slept_ns? False for
 * a slept_ns of 0. */
bool clock_slept_since(int64_t slept_ns);

/* clock_slept_ns() without the noise of its reading: it never falls. */
int64_t clock_slept_steady_ns(void);

#endif
