/* A bound on the error of the host's wall clock, for readers that know only
 * that clock: |wall - UTC| <= bound_ns + drift_ppb * age, with the age on
 * CLOCK_MONOTONIC_COARSE.
 *
 * It holds while the wall clock keeps its rate within WALLBOUND_MARGIN_PPB, and
 * through any step or slew towards UTC. Nothing can foresee a move away from
 * UTC, so the caller makes a new bound often, and at once after a step.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_WALLBOUND_H
#define RAFTFS_TIMESYNCD_CORE_WALLBOUND_H

#include <stdbool.h>
#include <stdint.h>

#include "timesyncd/core/timesync.h"

/* The most that adjtime(3) or the kernel's frequency adds. */
#define WALLBOUND_MARGIN_PPB 500000
/* ClockBound's client believes a status for so long, whatever else it says. */
#define WALLBOUND_LIFE_NS INT64_C(5000000000)

/* The wall clock showed wall_ns between raw_ns and raw_after_ns. */
struct wallbound_host {
	int64_t raw_ns, raw_after_ns, wall_ns;
	int64_t pace_ppb; /* how fast it runs against raw, either way */
	int64_t tick_ns;  /* resolution of the coarse clock */
	int64_t step_ns;  /* this daemon is about to step it so far */
};

struct wallbound {
	int64_t bound_ns;
	uint32_t drift_ppb;
};

/* False: `utc` has no bound, or its epoch is not that of UTC. */
bool wallbound_make(const struct timesync_clock *utc,
		    const struct wallbound_host *host, struct wallbound *bound);

/* The same around a result of pledge_clock(), with the leap second that the
 * kernel may make. That clock follows no correction at once, so the caller
 * makes a new bound before each of its own. */
bool wallbound_of_cluster(const struct timesync_clock *pledged,
			  const struct wallbound_host *host,
			  struct wallbound *bound);

#endif
