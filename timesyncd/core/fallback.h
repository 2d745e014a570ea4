/* Chooses the clock that users read: UTC while it has a bound, and else the
 * timeline plus its shift (scale.h).
 *
 *	UTC --its bound is about to end, or does not begin--> fall-back
 *	fall-back --UTC has a bound that will last--> UTC
 *
 * Programs take SYNCED as a statement about UTC, so the fall-back is HOLDOVER
 * at best. It has another epoch. Time may jump either way at a change, so each
 * one raises the disruption counter. See "Two layers" in CLOCK.md.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_FALLBACK_H
#define RAFTFS_TIMESYNCD_CORE_FALLBACK_H

#include "common/units.h"
#include "timesyncd/core/timesync.h"

/* After a start or a disruption, the references get this long to answer. */
#define FALLBACK_PATIENCE_NS (5 * NS_PER_SEC)
/* A step of the references is waited out for this long (utc.h). */
#define FALLBACK_STEP_NS (45 * NS_PER_SEC)

/* All zero at first. */
struct fallback {
	struct timesync_clock shown;
	bool on;   /* this node shows its timeline in the place of UTC */
	bool lost; /* so it does, or a follower's sources do */
	bool sources_lost; /* most of them say so; set by the caller */
	bool began;	   /* the next two are set */
	uint32_t utc_disruptions;
	int64_t patient_until_ns;    /* raw */
	int64_t bounded_ns;	     /* raw: when UTC last had a bound */
	uint32_t source_disruptions; /* of the clock that `shown` copies */
	uint64_t bounded_epoch; /* of the last sample with a bound; 0: none */
	int64_t floor_ns; /* readers may have seen it under this counter */
};

/* The clock to show as of raw_ns; the result is fallback->shown. utc is NULL on
 * a follower, and without a reference. stepping: layers_utc_is_stepping(). */
const struct timesync_clock *fallback_show(struct fallback *fallback,
					   const struct timesync_clock *shifted,
					   const struct timesync_clock *utc,
					   bool stepping, int64_t raw_ns);

/* The clock to tell followers, which measure only one. */
struct timesync_clock fallback_served(const struct fallback *fallback,
				      const struct timesync_clock *timeline,
				      const struct timesync_clock *utc);

#endif
