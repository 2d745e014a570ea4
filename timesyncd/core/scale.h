/* From the timeline of the stamps to cluster time: the clock that users read.
 *
 *	cluster time = timeline + shift			common/shiftline.h
 *
 * The clock core measures the timeline, and raftd's leases read that. This file
 * adds the shift, for the clock page and every other face of the clock. The
 * shift adds nothing to the bound while its promise lasts; afterwards the bound
 * grows by the furthest rate of the line's band.
 *
 * A step of the shift begins a new epoch: the epoch shown is the timeline's
 * plus the number of steps. A node that has not heard of a step shows the epoch
 * before it, and its bound is true for that one. Steps count as disruptions
 * too, forward ones as well: a daemon that has just started cannot tell their
 * direction.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_SCALE_H
#define RAFTFS_TIMESYNCD_CORE_SCALE_H

#include "common/shiftline.h"
#include "timesyncd/core/timesync.h"

/* A sample stays valid for this long at least, so that a writer that is late
 * does not void the page. */
#define SCALE_LIFE_NS (8 * NS_PER_SEC)

/* All zero at first. */
struct scale {
	struct shiftline_promise held;
	uint32_t held_disruptions; /* of the timeline, when it was learnt */
	struct timesync_clock shown;
	/* `shown` was made from a timeline with these, and that many steps. */
	uint64_t timeline_epoch;
	uint32_t timeline_disruptions;
	uint32_t steps;
	bool waiting; /* the timeline has a bound, but its line is missing */
};

/* Keep a promise if it is about this timeline and better than the one held.
 * True: cluster time must be shown again at once. */
bool scale_learn(struct scale *scale, const struct timesync_clock *timeline,
		 const struct shiftline_promise *promise);

/* The promise that more than half of `count` sources support; false: none. So a
 * minority that lies cannot move a follower's time. */
bool scale_agreed(const struct shiftline_promise *promises, uint32_t count,
		  struct shiftline_promise *agreed);

/* Cluster time as of raw_ns; the result is scale->shown. Until the line of a
 * new epoch is known, the sample of the epoch before it goes on in HOLDOVER. */
const struct timesync_clock *scale_show(struct scale *scale,
					const struct timesync_clock *timeline,
					int64_t raw_ns);

#endif
