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

/* A published clock stays valid for at least this time, so that the page does
 * not expire if its writer is late. */
#define SCALE_LIFE_NS (8 * NS_PER_SEC)

/* All zero at first. */
struct scale {
	struct shiftline_guarantee held;
	/*
	 * The disruption counter of the cluster's internal clock (the timeline)
	 * at the time when `held` was stored.
	 */
	uint32_t held_disruptions;
	struct timesync_clock shown;
	/*
	 * The epoch and the disruption counter of the internal clock (the
	 * timeline) from which `shown` was computed. `steps` is how often the
	 * offset from that clock to cluster time had jumped by then.
	 */
	uint64_t timeline_epoch;
	uint32_t timeline_disruptions;
	uint32_t steps;
	/* True if the timeline has a bound, but its offset to cluster time (the
	 * shift) is not known yet for this epoch. */
	bool waiting;
};

/* A shift guarantee tells the offset from the timeline to cluster time, and
 * until when that offset is certain. This stores the guarantee in scale->held
 * if it is for the timeline's epoch, and is newer or lasts longer. Returns true
 * if cluster time must be published again at once. */
bool scale_learn(struct scale *scale, const struct timesync_clock *timeline,
		 const struct shiftline_guarantee *guarantee);

/*
 * Chooses among the `count` guarantees that the sources have sent. One
 * guarantee supports another if it has the same line and lasts at least as
 * long. Sets *agreed to the longest-lasting one that more than half support.
 * Returns false if there is none. So a minority of lying sources cannot move a
 * follower's time.
 */
bool scale_agreed(const struct shiftline_guarantee *guarantees, uint32_t count,
		  struct shiftline_guarantee *agreed);

/* Updates and returns scale->shown, cluster time as of raw_ns. In a new epoch,
 * the offset from the timeline to cluster time is unknown at first. Until it is
 * known, the previous epoch's last clock continues in HOLDOVER. */
const struct timesync_clock *scale_show(struct scale *scale,
					const struct timesync_clock *timeline,
					int64_t raw_ns);

#endif
