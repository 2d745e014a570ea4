/* The one place that reads a clock. */
#ifndef RAFTFS_COMMON_OS_CLOCK_H
#define RAFTFS_COMMON_OS_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "common/pause.h"

/* CLOCK_MONOTONIC_RAW, which nothing steers. All durations are measured on it.
 * It stands still while the machine is suspended or paused. */
int64_t clock_raw_ns(void);

/* CLOCK_REALTIME: for humans. */
int64_t clock_wall_ns(void);

/* Returns the clock for leases and sessions: CLOCK_MONOTONIC_RAW plus the time
 * slept (clock_slept_ns()). It also jumps forward at each migration of the
 * virtual machine (vmclock_leap_ns()). No time daemon slews it. Its readings
 * are valid only in this process, and in its forks until the next pause; do not
 * pass them to the kernel. */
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

/* Returns the time that the raw clock has missed: clock_suspended_ns() plus
 * clock_paused_ns(). The result is valid only in this process. It is 0 only if
 * this machine cannot tell.
 *
 * To check that a duration on clock_raw_ns() contains no suspend and no pause,
 * read that clock first and call clock_slept_since() afterwards. The answer
 * then covers the whole duration, even if the machine stops between the calls.
 */
int64_t clock_slept_ns(void);

/* Was the machine suspended or paused since clock_slept_ns() returned slept_ns?
 * False for a slept_ns of 0. */
bool clock_slept_since(int64_t slept_ns);

/* Like clock_slept_ns(), but the result never falls. That of clock_slept_ns()
 * varies slightly, because it comes from two clock readings. */
int64_t clock_slept_steady_ns(void);

/* The two parts of the time slept follow. Shared pages need them apart, because
 * the kernel counts suspends for all processes, but each process counts pauses
 * by itself. */

/* Returns for how long the machine has been suspended since it booted. That is
 * CLOCK_BOOTTIME minus CLOCK_MONOTONIC; both are steered alike, so only a
 * suspend changes the difference. Each time namespace adds its own constant.
 * The result is 0 only if this machine cannot tell. */
int64_t clock_suspended_ns(void);

/* Was the machine suspended since clock_suspended_ns() returned suspended_ns,
 * in any process? False for a suspended_ns of 0. */
bool clock_suspended_since(int64_t suspended_ns);

/* Returns true if this process can notice pauses of the virtual machine
 * (common/pause.h). The first call of this or a related function measures the
 * counter's rate, and needs prctl(2); so make it before the sandbox is set up.
 * These functions take a lock, and are not for signal handlers. */
bool clock_sees_pauses(void);

/* Returns the sum of the pauses that this process has noticed, up to now. It
 * changes only by a pause, and then by more than PAUSE_GAP_MIN_NS. */
int64_t clock_paused_ns(void);

/* Returns a mark for clock_paused_since(). The next clock_paused_ns() includes
 * all pauses before it. */
struct pause_mark clock_pause_mark(void);

/* Was the machine paused since clock_pause_mark() returned `mark`, in any
 * process? raw_ns is the caller's latest reading of clock_raw_ns(). False for a
 * mark that is all zero. */
bool clock_paused_since(const struct pause_mark *mark, int64_t raw_ns);

#endif
