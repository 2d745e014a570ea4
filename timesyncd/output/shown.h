/* Computes cluster time, the clock that users read (core/scale.h,
 * core/fallback.h).
 *
 * If the cluster has no source of UTC, cluster time is its internal time (the
 * timeline) plus an offset (the shift). A node gets that offset from its
 * storaged, or from the leader's timesyncd. A host that is no node gets it from
 * its time sources.
 */
#ifndef RAFTFS_TIMESYNCD_OUTPUT_SHOWN_H
#define RAFTFS_TIMESYNCD_OUTPUT_SHOWN_H

#include "shm/shiftpage.h"
#include "timesyncd/core/aim.h"
#include "timesyncd/core/fallback.h"
#include "timesyncd/core/layers.h"
#include "timesyncd/core/scale.h"
#include "timesyncd/core/standing.h"

/* All zero at first. */
struct shown {
	struct scale scale;
	struct fallback fallback;
	struct aim aim;
	struct hostdate date;
	struct standing standing;
	/* `abstains` is true if this host's wall clock is left out when the
	 * hosts vote on the cluster's time. `steers` is true if this daemon
	 * adjusts that wall clock. The caller sets both. */
	bool abstains, steers;
	struct timesync_clock utc;    /* for shown_utc_clock() */
	const struct shiftpage *page; /* NULL until the page is handed out */
	/* True among standalone nodes without Raft (a mesh). There cluster time
	 * equals the leader's time, because no storaged supplies an offset. */
	bool plain;
	/* In a mesh (nodes without Raft), the hosts' wall clocks vote on
	 * cluster time. True while absent hosts could still change the result.
	 */
	bool open;
	/* In a mesh (nodes without Raft): true if cluster time was set by
	 * `raftfs clock set` or from UTC, and not from the hosts' wall clocks.
	 */
	bool by_word;
	/* In a mesh (nodes without Raft): how often cluster time has jumped.
	 * Readers are told of each jump as a disruption. */
	uint32_t moves;
	/* The earliest raw time at which the leader may be asked again for the
	 * offset from the internal time to cluster time. */
	int64_t ask_raw_ns;
};

/* Switches to another shift page, the shared memory in which storaged publishes
 * the offset from the timeline to cluster time. `fd` is borrowed. Errors:
 * VERSION, IO. */
RFS_MUST_USE enum rfs_err shown_take_page(struct shown *shown, int fd);
void shown_fini(struct shown *shown);

/* storaged publishes in shared memory the offset from the internal time to
 * cluster time. This function reads that offset. Returns true if it has
 * changed, so that shown_update() must be called. */
bool shown_look(struct shown *shown, const struct timesync_clock *timeline);

/* Cluster time as of now; borrowed until the next call. */
const struct timesync_clock *shown_update(struct shown *shown,
					  const struct layers *layers);

static inline const struct timesync_clock *
shown_clock(const struct shown *shown)
{
	return &shown->fallback.shown;
}

/* Returns true if users read a time whose date has no evidence. */
static inline bool shown_is_guess(const struct shown *shown)
{
	const enum timesync_quality quality = shown_clock(shown)->quality;

	return shown->aim.is_guess &&
	       (quality == TIMESYNC_SYNCED || quality == TIMESYNC_HOLDOVER);
}

/* Returns true if cluster time should be UTC, but UTC is lost, so that users
 * get the cluster's own time. */
static inline bool shown_lacks_utc(const struct shown *shown)
{
	return shown->fallback.lost;
}

/* Returns the clock that users read, if UTC is not lost. Otherwise returns the
 * last known UTC, with a growing error bound (aim_utc()). This is for
 * ClockBound and the bound log, whose formats cannot say that a time is not
 * UTC. */
static inline const struct timesync_clock *
shown_utc_clock(const struct shown *shown)
{
	return shown_lacks_utc(shown) ? &shown->utc : shown_clock(shown);
}

/* Returns a static text that explains why the clock of shown_clock() has its
 * present quality. */
const char *shown_why(const struct shown *shown, const struct layers *layers);

/* Returns the shift guarantee to send to followers. It gives the offset that a
 * follower must add to the clock from fallback_served() to get cluster time. If
 * that clock is UTC, the offset is 0. */
const struct shiftline_guarantee *
shown_served_guarantee(const struct shown *shown, const struct layers *layers);

/* Call it once a second. Returns true if the leader should be asked now for its
 * shift guarantee, which gives the offset from the timeline to cluster time. */
bool shown_wants_guarantee(struct shown *shown,
			   const struct timesync_clock *timeline,
			   int64_t raw_ns);

#endif
