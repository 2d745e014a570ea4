/* Watches a peer's drift and path, and reports when one of these patterns
 * begins or ends:
 *
 *	drift	the peer's drift is beyond drift_threshold
 *	wander	its rate wanders faster than any crystal's at an even
 *		temperature
 *	step	no noise explains an exchange: the peer's rate, or the path
 *		to it, changed at once
 *	doubt	time packets steadily take far longer than TCP (core/guard.h)
 *
 * The reports go to the log and to `raftfs status`. No decision depends on
 * them.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_PATTERNS_H
#define RAFTFS_TIMESYNCD_CORE_PATTERNS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/story.h"
#include "timesyncd/core/filter.h"

/* All zero at the start. */
struct patterns {
	bool drifting, restless;
	/* While `drifting`: the last measured drift. */
	double drift_ppb;
	/* The sample at which the current span of measurement began. Its at_ns
	 * is 0 if there is none. */
	struct exchange_sample mark;
	/* The drift is measured over consecutive time spans. This counts the
	 * spans in a row that proved a drift beyond drift_threshold. The last
	 * of them ended at `mark`. */
	uint32_t beyond;
	/* Our raw time at which the peer's rate began to wander (`restless`).
	 */
	int64_t since_ns;
	double worst_ppb; /* The largest wander since since_ns. */
	uint64_t steps_told;
	/* The filter's drift_known before the latest exchange. */
	bool drift_known;
	bool doubting;
	int64_t doubt_since_ns, slowest_ns;
	/* When time packets become far slower than TCP, a series of round trips
	 * is examined. Many round trips near the shortest one, floor_ns, show a
	 * steady extra delay. */
	uint32_t sample_left; /* exchanges until the series ends */
	uint32_t floor_count; /* round trips of the series near floor_ns */
	int64_t floor_ns;
};

/* Logs when the peer `id` begins or ceases to drift or wander, or when its rate
 * changes suddenly. Call it after each exchange with that peer. */
void patterns_watch(struct patterns *patterns, const struct filter *filter,
		    double drift_limit_ppb, int64_t raw_ns, uint32_t id,
		    const struct story *to);

/* Detects an excessive drift from the exchanges' proven intervals, without the
 * filter's estimate. A very large drift makes the filter drop its history again
 * and again, so the filter never learns that drift. Call it after each
 * exchange, even one that dropped the history. */
void patterns_watch_proofs(struct patterns *patterns,
			   const struct filter *filter, double drift_limit_ppb,
			   uint32_t id, const struct story *to);

/* Returns the drift to show to users: the filter's, or the one from the proven
 * intervals if the filter knows none. */
double patterns_drift_ppb(const struct patterns *patterns,
			  const struct filter *filter);

/* Logs when a steady extra delay of time packets begins or ends. Call it after
 * each exchange. `doubtful` means that time packets are far slower than TCP.
 * delay_ns is the exchange's round trip, and tcp_rtt_ns is TCP's shortest round
 * trip. */
void patterns_watch_path(struct patterns *patterns, bool doubtful,
			 int64_t delay_ns, int64_t tcp_rtt_ns, int64_t raw_ns,
			 uint32_t id, const struct story *to);

#endif
