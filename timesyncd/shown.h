/* The clock that users read (core/scale.h), and where its shift comes from:
 * this node's storaged, the leader's timesyncd, or a follower's sources. */
#ifndef RAFTFS_TIMESYNCD_SHOWN_H
#define RAFTFS_TIMESYNCD_SHOWN_H

#include "shm/shiftpage.h"
#include "timesyncd/core/scale.h"

/* All zero at first. */
struct shown {
	struct scale scale;
	const struct shiftpage *page; /* NULL: none handed out yet */
	bool plain;	    /* the timeline is cluster time: a mesh, or UTC */
	int64_t ask_raw_ns; /* the leader is not asked before this */
};

/* Look at another page from now on; fd is borrowed. VERSION, IO. */
RFS_MUST_USE enum rfs_err shown_take_page(struct shown *shown, int fd);
void shown_fini(struct shown *shown);

/* Read the shift page. True: shown_update() is due. */
bool shown_look(struct shown *shown, const struct timesync_clock *timeline);

/* Cluster time as of now; borrowed until the next call. */
const struct timesync_clock *
shown_update(struct shown *shown, const struct timesync_clock *timeline);

static inline const struct timesync_clock *
shown_clock(const struct shown *shown)
{
	return &shown->scale.shown;
}

/* Why the quality is below the timeline's; `otherwise` if it is not. */
const char *shown_why(const struct shown *shown,
		      const struct timesync_clock *timeline,
		      const char *otherwise);

/* Call once a second. True: ask the leader for its promise now. */
bool shown_wants_promise(struct shown *shown,
			 const struct timesync_clock *timeline, int64_t raw_ns);

#endif
