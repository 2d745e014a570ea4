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

/* Returns the clock for leases and sessions: CLOCK_MONOTONIC_RAW plus the time
 * in suspend. It also jumps forward at each migration of the virtual machine
 * (vmclock_leap_ns()). No time daemon slews it. Its readings are valid only in
 * this process and its forks; do not pass them to the kernel. */
int64_t clock_boot_ns(void);

/* CLOCK_BOOTTIME (or CLOCK_MONOTONIC_RAW if that is absent), plus a leap for
 * each migration of the virtual machine. Time daemons slew it by up to 10 %,
 * like all timers of the kernel, so no lease may rely on it. */
int64_t clock_slewed_boot_ns(void);

/* CLOCK_MONOTONIC: only for protocols that prescribe it. */
int64_t clock_monotonic_ns(void);

/* The CPU time that this process has used. */
int64_t clock_process_ns(void);

/* The functions below may miss suspends whose total is shorter than this. They
 * compare two clocks, which cannot be read at the same instant. */
#define CLOCK_SLEEP_UNSEEN_NS 200000

/* Returns for how long the machine has been suspended since it booted. That is
 * CLOCK_BOOTTIME minus CLOCK_MONOTONIC; both are steered alike, so only a
 * suspend changes the difference. Each time namespace adds its own constant.
 * The result is 0 only if this machine cannot tell.
 *
 * To check that a duration on clock_raw_ns() contains no suspend, read that
 * clock first and call clock_slept_since() afterwards. The answer then covers
 * the whole duration, even if the machine is suspended between the two calls.
 */
int64_t clock_slept_ns(void);

/* Was the machine suspended since clock_slept_ns() returned slept_ns? False for
 * a slept_ns of 0. */
bool clock_slept_since(int64_t slept_ns);

/* Like clock_slept_ns(), but the result never falls. That of clock_slept_ns()
 * varies slightly, because it comes from two clock readings. */
int64_t clock_slept_steady_ns(void);

#endif
