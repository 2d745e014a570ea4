/* What a peer's drift does over time, told when it starts and when it ends.
 *
 *	drift	beyond drift_threshold
 *	wander	its rate walks faster than any crystal at an even temperature
 *	step	an exchange that no noise explains: its rate changed at once, or
 *		the way to it did
 *	doubt	time packets steadily take far longer than TCP (core/guard.h)
 *
 * Only tells, the log and `raftfs status`: nothing is decided by it.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_PATTERNS_H
#define RAFTFS_TIMESYNCD_CORE_PATTERNS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/story.h"
#include "timesyncd/core/filter.h"

/* All zero: nothing seen yet. */
struct patterns {
	bool drifting, restless;
	double drift_ppb;	     /* as last measured, while drifting */
	struct exchange_sample mark; /* at_ns 0: none */
	uint32_t beyond;  /* stretches in a row that proved it, up to `mark` */
	int64_t since_ns; /* our raw: of the wander */
	double worst_ppb; /* while it lasted */
	uint64_t steps_told;
	bool drift_known; /* before the exchange looked at */
	bool doubting;
	int64_t doubt_since_ns, slowest_ns;
	/* A sample of round trips, which begins with a doubt. */
	uint32_t sample_left; /* exchanges until its end */
	uint32_t floor_count; /* of those near floor_ns */
	int64_t floor_ns;
};

/* After each exchange with the peer of this id. */
void patterns_watch(struct patterns *patterns, const struct filter *filter,
		    double drift_limit_ppb, int64_t raw_ns, uint32_t id,
		    const struct story *to);

/* After each exchange, also one that dropped the filter's history. A drift
 * beyond rho does that again and again, so the filter never gets to know it. */
void patterns_watch_proofs(struct patterns *patterns,
			   const struct filter *filter, double drift_limit_ppb,
			   uint32_t id, const struct story *to);

/* The drift to show: the filter's, unless only the proofs have measured it. */
double patterns_drift_ppb(const struct patterns *patterns,
			  const struct filter *filter);

/* After each exchange: whether the way is in doubt, its round trip, and the
 * least of TCP's. */
void patterns_watch_path(struct patterns *patterns, bool doubtful,
			 int64_t delay_ns, int64_t tcp_rtt_ns, int64_t raw_ns,
			 uint32_t id, const struct story *to);

#endif
