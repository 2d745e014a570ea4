/* File time: the clock of atime, mtime and ctime.
 *
 *	file time = stamp of the log entry + shift
 *
 * Stamps follow the leader's oscillator and never go back, because leases rest
 * on them. The shift keeps file times near the wall clocks all the same. It is
 * replicated state, and moves towards a target that log entries set. See "File
 * time" in docs/CLOCK.md.
 */
#ifndef RAFTFS_COMMON_FILETIME_H
#define RAFTFS_COMMON_FILETIME_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

#define FILETIME_SLEW_PPB 500000
/* File time steps forward if it is further behind (STEPT of RFC 5905). */
#define FILETIME_STEP_NS (125 * NS_PER_MS)
/* Further from the wall clock, file time counts as wrong. */
#define FILETIME_WRONG_NS (30 * NS_PER_SEC)
/* 146 years. The difference of two shifts cannot overflow. */
#define FILETIME_SHIFT_MAX_NS (INT64_MAX / 2)

/* All zero: file time is the stamp. */
struct filetime {
	int64_t shift_ns;
	int64_t target_ns;
};

/* The same, after stamps rose by elapsed_ns. File time rises strictly with
 * them. */
struct filetime filetime_advance(struct filetime time, int64_t elapsed_ns);

/* As filetime_advance(), to the first stamp of a new epoch. */
struct filetime filetime_enter_epoch(struct filetime time, int64_t elapsed_ns);

/* Set the target. File time goes back only with step_back. */
void filetime_aim(struct filetime *time, int64_t target_ns, bool step_back);

/* File time at stamp ts_ns; `time` is as of stamp asof_ts_ns. */
int64_t filetime_at(struct filetime time, int64_t asof_ts_ns, int64_t ts_ns);

static inline bool filetime_is_shift(int64_t ns)
{
	return ns >= -FILETIME_SHIFT_MAX_NS && ns <= FILETIME_SHIFT_MAX_NS;
}

#endif
