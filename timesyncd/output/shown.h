/* The clock that users read (core/scale.h, core/fallback.h), and where its
 * shift comes from: this node's storaged, the leader's timesyncd, or a
 * follower's sources. */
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
	/* The caller sets these; see struct standing_facts. */
	bool abstains, steers;
	struct timesync_clock utc;    /* for shown_utc_clock() */
	const struct shiftpage *page; /* NULL until the page is handed out */
	/* this is a mesh, so no storaged supplies a shift */
	bool plain;
	/* the mesh's carrier weighs the hosts' clocks */
	bool weighed;
	/* the mesh's date may still be outvoted */
	bool open;
	/* The mesh's date comes from the administrator (`raftfs clock set`) or
	 * from UTC. */
	bool by_word;
	/* How often the mesh's date has moved. Each move is a disruption. */
	uint32_t moves;
	/* the leader is not asked before this time */
	int64_t ask_raw_ns;
};

/* Switches to another shift page. `fd` is borrowed. Errors: VERSION, IO. */
RFS_MUST_USE enum rfs_err shown_take_page(struct shown *shown, int fd);
void shown_fini(struct shown *shown);

/* Reads the shift page. Returns true if shown_update() must be called. */
bool shown_look(struct shown *shown, const struct timesync_clock *timeline);

/* Cluster time as of now; borrowed until the next call. */
const struct timesync_clock *shown_update(struct shown *shown,
					  const struct layers *layers);

static inline const struct timesync_clock *
shown_clock(const struct shown *shown)
{
	return &shown->fallback.shown;
}

/* Returns true if cluster time should be UTC, but has fallen back to the
 * timeline. */
static inline bool shown_lacks_utc(const struct shown *shown)
{
	return shown->fallback.lost;
}

/* As shown_clock(), but aim_utc() while shown_lacks_utc(). This is for outputs
 * that cannot state an epoch, and so claim UTC: ClockBound and the bound
 * log. */
static inline const struct timesync_clock *
shown_utc_clock(const struct shown *shown)
{
	return shown_lacks_utc(shown) ? &shown->utc : shown_clock(shown);
}

/* The reason for the quality of shown_clock(); static text. */
const char *shown_why(const struct shown *shown, const struct layers *layers);

/* Returns the shift guarantee that belongs to the clock of
 * fallback_served(). */
const struct shiftline_guarantee *
shown_served_guarantee(const struct shown *shown, const struct layers *layers);

/* Call it once a second. Returns true if the leader should be asked for its
 * shift guarantee now. */
bool shown_wants_guarantee(struct shown *shown,
			   const struct timesync_clock *timeline,
			   int64_t raw_ns);

#endif
