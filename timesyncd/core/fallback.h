/* Chooses the clock that users read: UTC while it has a bound, and otherwise
 * the fall-back, which is the timeline plus its shift (scale.h).
 *
 *	UTC --its bound is about to end, or does not begin--> fall-back
 *	fall-back --UTC has a bound that will last--> UTC
 *
 * Programs take SYNCED as a statement about UTC, so the fall-back is HOLDOVER
 * at best. The fall-back has a different epoch than UTC. Time may jump either
 * way at a change between the two, so each change raises the disruption
 * counter. See "Two layers" in CLOCK.md.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_FALLBACK_H
#define RAFTFS_TIMESYNCD_CORE_FALLBACK_H

#include "common/units.h"
#include "timesyncd/core/timesync.h"

/* After a start or a disruption, the references get this long to answer. */
#define FALLBACK_PATIENCE_NS (5 * NS_PER_SEC)
/* If UTC loses its bound because the references have stepped (utc.h), the
 * fall-back waits this long for the bound to return. */
#define FALLBACK_STEP_NS (45 * NS_PER_SEC)

/* All zero at first. */
struct fallback {
	struct timesync_clock shown;
	bool on; /* This node shows its timeline in place of UTC. */
	/* UTC is lost: `on` is set, or this follower's sources have fallen
	 * back. */
	bool lost;
	/* Most of this follower's sources say that they have lost UTC. The
	 * caller sets it. */
	bool sources_lost;
	/* utc_disruptions and patient_until_ns have been set. */
	bool began;
	uint32_t utc_disruptions;
	/* Raw time before which no fall-back begins. */
	int64_t patient_until_ns;
	/* Raw time at which UTC last had a bound. */
	int64_t bounded_ns;
	/* The disruption counter of the clock from which `shown` was copied. */
	uint32_t source_disruptions;
	/* The epoch of the last clock that was shown with a bound; 0 if there
	 * was none. */
	uint64_t bounded_epoch;
	/* A time that readers may have seen since the disruption counter last
	 * rose. */
	int64_t floor_ns;
};

/* Updates and returns fallback->shown, the clock to show at raw_ns. `shifted`
 * is the timeline plus its shift. `utc` is NULL on a follower, and on a node
 * without a reference. `stepping` is the result of layers_utc_is_stepping(). */
const struct timesync_clock *fallback_show(struct fallback *fallback,
					   const struct timesync_clock *shifted,
					   const struct timesync_clock *utc,
					   bool stepping, int64_t raw_ns);

/* Returns the clock to send to followers: UTC, or else the timeline. A follower
 * measures only one clock. */
struct timesync_clock fallback_served(const struct fallback *fallback,
				      const struct timesync_clock *timeline,
				      const struct timesync_clock *utc);

#endif
