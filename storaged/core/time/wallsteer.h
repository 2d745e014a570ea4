/* Steers cluster time ("file time") by the nodes' wall clocks. Cluster time is
 * the log's internal time (the "stamp") plus an offset, the "shift". The shift
 * follows a piecewise linear function, its "line" (common/filetime.h). This
 * module decides whether a round of votes (wallvote.h) calls for an "order": a
 * log entry that changes the line.
 *
 * The rounds of one leader show how fast its oscillator runs against the
 * majority's clocks. An order sets that rate and slews the remaining error
 * away. So orders become rare, and the rate of cluster time changes little
 * between them.
 */
#ifndef RAFTFS_STORAGED_CORE_TIME_WALLSTEER_H
#define RAFTFS_STORAGED_CORE_TIME_WALLSTEER_H

#include "storaged/core/time/wallvote.h"

/* The tolerated error if the votes are readings of an external reference. */
#define WALLSTEER_REFERENCE_NS NS_PER_MS

struct wallsteer_round {
	struct wallvote_verdict verdict;
	int64_t ts_ns; /* log time at which the round of votes began */
	/* True if the votes are readings of an external time reference.
	 * Programs then get that reference's time and not cluster time, so a
	 * change of cluster time need not be announced ahead. */
	bool of_reference;
	/* The leader's own vote, as a range of offsets from log time, and the
	 * largest error of its clock against UTC. own_bound_ns is 0 if that
	 * error is not known. */
	struct interval own;
	int64_t own_bound_ns;
};

/* The leader's measurements of the clock rate. All zero when a new node begins
 * to define the log's time (a new epoch). */
struct wallsteer {
	/* The number of measurements from `first` to `last`, which all fit one
	 * steady rate. */
	uint32_t count;
	struct wallsteer_point {
		int64_t ts_ns;
		int64_t shift_ns;
		int64_t half_ns;
	} first, last;
};

/* Returns true and fills *order if this round of clock votes calls for a
 * correction of cluster time. Returns false if none is needed, or none is
 * possible now. `time` must be valid for the present log time ts_ns. The same
 * round may be passed again. */
bool wallsteer_decide(struct wallsteer *steer,
		      const struct wallsteer_round *round, struct filetime time,
		      int64_t ts_ns, struct filetime_order *order);

/* Builds the correction for `raftfs clock set`: step by by_ns, and keep that
 * date even if the hosts' clocks disagree. `time` must be valid for the present
 * log time ts_ns. Returns false if the new date is not between
 * EVIDENCE_LEAST_NS and FILETIME_SET_MAX_NS. */
bool wallsteer_set(struct filetime time, int64_t ts_ns, int64_t by_ns,
		   struct filetime_order *order);

/* Returns the largest error of cluster time that is tolerated without a
 * correction. bound_ns is the largest error of this node's own clock against
 * UTC. */
int64_t wallsteer_room_ns(int64_t bound_ns);

/* Measures the rate of cluster time against one node's CLOCK_MONOTONIC_RAW.
 * Initially all zero. */
struct wallsteer_pace {
	uint64_t epoch;
	uint32_t disruptions;
	struct wallsteer trend; /* log time against the raw clock */
	int64_t ppb, error_ppb;
};

/* Adds a measurement of the rate. When this node's CLOCK_MONOTONIC_RAW read
 * raw_ns, the log's internal time was within `stamp`. Every node calls this
 * with its own readings. `line` gives the offset from log time to cluster time;
 * it must belong to the clock epoch `epoch`. */
void wallsteer_pace_add(struct wallsteer_pace *pace, uint64_t epoch,
			uint32_t disruptions, int64_t raw_ns,
			struct interval stamp, const struct shiftline *line);

/* A new leader's oscillator may run clearly faster or slower than the last
 * leader's. This fills *order with a correction that keeps the rate of cluster
 * time as it was. The correction needs no votes. Returns false if none is
 * needed. */
bool wallsteer_take_over(const struct wallsteer_pace *pace,
			 const struct shiftline *line,
			 struct filetime_order *order);

/* Cluster time stands still while all nodes are down. A date that the hosts'
 * clocks may not move must still gain that time. So each host counts on from
 * the last date that it knew (timesyncd/core/hostdate.h). `counts` is the
 * verdict on these counts. Fills *order with a step to them, or returns false
 * if no majority of them is later. */
bool wallsteer_follow_counts(const struct wallvote_verdict *counts,
			     struct filetime time,
			     struct filetime_order *order);

/* Extrapolates a range of clock offsets that was measured at the log time
 * asof_ts_ns to the log time ts_ns, at the rate ppb. */
static inline struct interval wallsteer_moved(struct interval shift,
					      int64_t asof_ts_ns, int64_t ts_ns,
					      int64_t ppb)
{
	return interval_shift(shift, units_scale_ppb(ts_ns - asof_ts_ns, ppb));
}

#endif
