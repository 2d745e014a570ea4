/* Chooses the clock that users read: UTC while it has a usable error bound, and
 * otherwise the "fall-back". The fall-back is the cluster's own time: the
 * leader's time scale plus a correction of the date (scale.h).
 *
 *   UTC --its bound is about to end, or does not begin--> fall-back
 *   fall-back --UTC has a bound that will last--> UTC
 *
 * Programs take the quality SYNCED as a statement about UTC, so the fall-back
 * is HOLDOVER at best. Its field `epoch` also differs from that of UTC. Time
 * may jump either way at a change between the two, so each change raises the
 * clock's disruption counter. See "Two layers" in CLOCK.md.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_FALLBACK_H
#define RAFTFS_TIMESYNCD_CORE_FALLBACK_H

#include "common/units.h"
#include "timesyncd/core/timesync.h"

/* After a start or a jump of the raw clock, the references get this long to
 * answer. Only then are users switched to the cluster's own time. */
#define FALLBACK_PATIENCE_NS (5 * NS_PER_SEC)
/* If UTC becomes unusable because the references have stepped (utc.h), it gets
 * this long to recover. Only then are users switched to the cluster's own time.
 */
#define FALLBACK_STEP_NS (45 * NS_PER_SEC)

/* The choice between UTC and the cluster's own time; `shown` is the clock that
 * users read. All zero at first. */
struct fallback {
	struct timesync_clock shown;
	/* True if this node shows the cluster's own time in place of UTC. */
	bool on;
	/* True if UTC is lost: `on` is set, or this host only follows other
	 * hosts and those have lost UTC. */
	bool lost;
	/* On a host that only follows other hosts: true if most of those say
	 * that they have lost UTC. The caller sets it. */
	bool sources_lost;
	/* True once utc_disruptions and patient_until_ns have been set. */
	bool began;
	uint32_t utc_disruptions;
	/* Raw time until which this node waits for UTC, before it may show the
	 * cluster's own time. */
	int64_t patient_until_ns;
	/* Raw time at which UTC last had a usable error bound. */
	int64_t bounded_ns;
	/* The count of clock jumps (disruptions) in the clock from which
	 * `shown` was copied. */
	uint32_t source_disruptions;
	/* The `epoch` of the last usable clock that was shown; 0 if there was
	 * none. REFERENCE_EPOCH means that the clock was UTC. */
	uint64_t bounded_epoch;
	/* The lower bound of a recent time that readers may have seen; 0 if
	 * there is none. A clock that later falls behind this time has jumped
	 * back. The field is reset after each such jump. */
	int64_t floor_ns;
};

/* Updates and returns fallback->shown, the clock that users read at raw_ns.
 * `shifted` is the cluster's own time, with its date correction. `utc` is NULL
 * on a host that is no node, and on a node without a reference. `stepping` is
 * true while UTC catches up with a step of the references. */
const struct timesync_clock *fallback_show(struct fallback *fallback,
					   const struct timesync_clock *shifted,
					   const struct timesync_clock *utc,
					   bool stepping, int64_t raw_ns);

/* Keeps the clock of the last fallback_show() from being SYNCED. */
void fallback_doubt(struct fallback *fallback);

/* Returns the clock to send to followers, the hosts that keep cluster time but
 * are no nodes. That is `utc` while users read it, and otherwise `timeline`,
 * the leader's time scale. A follower measures only one clock. */
struct timesync_clock fallback_served(const struct fallback *fallback,
				      const struct timesync_clock *timeline,
				      const struct timesync_clock *utc);

#endif
