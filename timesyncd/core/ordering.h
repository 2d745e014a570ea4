/* The clock of rfsclock_timeline(). It is the timeline, widened so that it can
 * order the events of different hosts even across a change of the epoch.
 *
 * Two readings are in order if both intervals contain the same clock, and that
 * clock never goes back. Hosts learn of a new epoch at different times, so two
 * rules provide that clock:
 *
 *  - An interval also contains each epoch that this host showed within
 *    ORDERING_OVERLAP_NS.
 *  - A host that could miss an election for that long has no interval. Such a
 *    host hears no majority, or its daemon is dead.
 *
 * See "Ordering events" in CLOCK.md.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_ORDERING_H
#define RAFTFS_TIMESYNCD_CORE_ORDERING_H

#include "common/units.h"
#include "timesyncd/core/timesync.h"

#define ORDERING_OVERLAP_NS (10 * NS_PER_SEC)
/* A published clock expires this long after it was made. */
#define ORDERING_LIFE_NS (4 * NS_PER_SEC)
#define ORDERING_EPOCHS	 4

/* All zero at first. */
struct ordering {
	struct timesync_clock shown;
	/* The last clock that was passed to ordering_show() and had an error
	 * bound. */
	struct timesync_clock newest;
	/* For each earlier epoch (one leader's time scale), the last clock that
	 * had an error bound. The oldest is first. */
	struct timesync_clock earlier[ORDERING_EPOCHS];
	uint32_t earlier_count;
	/* Counts the epochs that began with a jump of the time. */
	uint32_t jumps;
};

/* Returns the clock that `timeline` has published. timesyncd has several struct
 * timesync, and `timeline` is the one that keeps the cluster's internal time.
 * The quality is UNSYNCED if no majority confirms that clock. */
struct timesync_clock ordering_confirmed(const struct timesync *timeline);

/* Computes the clock that programs use to order events, stores it in
 * ordering->shown, and returns it. It is `timeline` with a wider error
 * interval, which also contains the times of recent earlier leaders (epochs).
 * `timeline` must be a result of ordering_confirmed(). */
const struct timesync_clock *
ordering_show(struct ordering *ordering, const struct timesync_clock *timeline,
	      int64_t raw_ns);

#endif
