/* A bound on the error of the host's wall clock, for readers that know only
 * that clock: |wall - UTC| <= bound_ns + drift_ppb * age, with the age on
 * CLOCK_MONOTONIC_COARSE.
 *
 * The bound holds while the wall clock keeps its rate within
 * WALLBOUND_MARGIN_PPB, and through any step or slew towards UTC. Nothing can
 * foresee a move away from UTC, so the caller makes a new bound often, and at
 * once after a step.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_WALLBOUND_H
#define RAFTFS_TIMESYNCD_CORE_WALLBOUND_H

#include <stdbool.h>
#include <stdint.h>

#include "timesyncd/core/timesync.h"

/* The largest change of rate that adjtime(3) or the kernel's frequency
 * makes. */
#define WALLBOUND_MARGIN_PPB 500000
/* A ClockBound client keeps using a bound from shared memory for this long,
 * whatever expiry time was written there. */
#define WALLBOUND_LIFE_NS INT64_C(5000000000)

/* The wall clock showed wall_ns between raw_ns and raw_after_ns. */
struct wallbound_host {
	int64_t raw_ns, raw_after_ns, wall_ns;
	/* How fast the wall clock may run against raw time, either way. */
	int64_t pace_ppb;
	int64_t tick_ns; /* resolution of the coarse clock */
	/* A step of the wall clock that this daemon is about to make. */
	int64_t step_ns;
};

struct wallbound {
	int64_t bound_ns;
	uint32_t drift_ppb;
};

/* Computes the wall clock's bound to UTC. Returns false if `utc` has no bound,
 * or if its epoch is not that of UTC. */
bool wallbound_make(const struct timesync_clock *utc,
		    const struct wallbound_host *host, struct wallbound *bound);

/* Computes the wall clock's bound to `pledged`, the clock that orders events
 * among the nodes (pledge_clock()). Returns false if that clock has no bound.
 * The bound also covers host->step_ns, and a leap second that the kernel may
 * make. `pledged` does not follow a correction of the wall clock at once. So
 * the caller must make a new bound before each correction. */
bool wallbound_of_cluster(const struct timesync_clock *pledged,
			  const struct wallbound_host *host,
			  struct wallbound *bound);

#endif
