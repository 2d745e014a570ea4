/* Converts the timeline of the log's stamps to cluster time, the clock that
 * users read.
 *
 *	cluster time = timeline + shift			common/shiftline.h
 *
 * The clock core measures the timeline, and raftd's leases read that. This file
 * adds the shift, for the clock page and all other outputs. A shift guarantee
 * gives the shift's line, and the stamp up to which no log entry can change
 * that line. Until that stamp, the shift adds nothing to the bound. Afterwards
 * the bound also grows by the largest change of rate that an entry may have
 * made (the line's band).
 *
 * A step of the shift begins a new epoch: the epoch that is shown is the
 * timeline's epoch plus the number of steps. A node that has not heard of a
 * step shows the previous epoch, and its bound is true for that epoch. Each
 * step also counts as a disruption, even a step forward, because a daemon that
 * has just started cannot tell a step's direction.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_SCALE_H
#define RAFTFS_TIMESYNCD_CORE_SCALE_H

#include "common/shiftline.h"
#include "timesyncd/core/timesync.h"

/* A published clock stays valid for at least this time. So the clock in shared
 * memory does not expire if timesyncd updates it late. */
#define SCALE_LIFE_NS (8 * NS_PER_SEC)

/* All zero at first. */
struct scale {
	struct shiftline_guarantee held;
	/* The disruption counter of the cluster's internal clock (the timeline)
	 * at the time when `held` was stored. */
	uint32_t held_disruptions;
	struct timesync_clock shown;
	/* These three fields describe the inputs from which `shown` was
	 * computed. The first two are the epoch and the disruption counter of
	 * the cluster's internal clock (the timeline). Cluster time is that
	 * clock plus an offset, and `steps` counts the jumps of that offset. */
	uint64_t timeline_epoch;
	uint32_t timeline_disruptions;
	uint32_t steps;
	/* True while cluster time cannot be computed in a new epoch. The
	 * cluster's internal clock (the timeline) already has an error bound,
	 * but its offset to cluster time is not known yet. */
	bool waiting;
};

/* Cluster time is the internal clock `timeline` plus an offset. A guarantee
 * states that offset, and until when it is certain. This function stores
 * `guarantee` in scale->held if it is for the epoch of `timeline`, and is newer
 * or lasts longer than the stored one. Returns true if cluster time must be
 * published again at once. */
bool scale_learn(struct scale *scale, const struct timesync_clock *timeline,
		 const struct shiftline_guarantee *guarantee);

/* Each time source sends a guarantee, which states the offset of cluster time
 * as a line that is certain until some time. One guarantee supports another if
 * it has the same line and lasts at least as long. This function sets *agreed
 * to the longest-lasting guarantee that more than half of `guarantees` support.
 * Returns false if there is none. So a minority of lying sources cannot move a
 * follower's time. */
bool scale_agreed(const struct shiftline_guarantee *guarantees, uint32_t count,
		  struct shiftline_guarantee *agreed);

/* Updates and returns scale->shown, cluster time as of raw_ns. In a new epoch,
 * the offset from the timeline to cluster time is unknown at first. Until it is
 * known, the previous epoch's last clock continues in HOLDOVER. */
const struct timesync_clock *scale_show(struct scale *scale,
					const struct timesync_clock *timeline,
					int64_t raw_ns);

#endif
