/* Publishes the core's clock in two places: in the clock page that the
 * supervisor hands out, and in a file of the same layout for all other
 * programs. */
#ifndef RAFTFS_TIMESYNCD_OUTPUT_PUBLISH_H
#define RAFTFS_TIMESYNCD_OUTPUT_PUBLISH_H

#include <stdint.h>

#include "common/err.h"
#include "shm/clockpage.h"
#include "timesyncd/core/timesync.h"
#include "timesyncd/output/fastline.h"

/* Name of the file view in run_dir. */
#define PUBLISH_FILE "clock.page"

struct publish {
	struct clockpage *page; /* NULL until the page is handed out */
	struct clockpage *view; /* the file; NULL if it could not be made */
	uint32_t disruptions_base;
	/* the last VMClock marker that the clocks account for */
	uint64_t vm_marker;
	int32_t learnt_ppb; /* the caller sets this and the next three */
	enum clock_steering host;
	struct clock_date date;
	bool has_rival;
	struct fastline fast;
};

/* Map and seal the page behind fd (borrowed), make the view in run_dir. A view
 * that cannot be made is logged and left out. Errors: VERSION, DENIED, IO. */
RFS_MUST_USE enum rfs_err publish_init(struct publish *publish, int fd,
				       uint64_t generation,
				       const char *run_dir);
/* Makes only the file view. Its generation is above that of any file that an
 * earlier run has left. Fails with IO (logged). */
RFS_MUST_USE enum rfs_err publish_init_file(struct publish *publish,
					    const char *run_dir);
void publish_fini(struct publish *publish);

/* Returns the published value of the disruption counter. Two generations of the
 * page never have the same value, because nobody can tell what happened between
 * them. */
uint32_t publish_disruptions(const struct publish *publish,
			     const struct timesync_clock *clock);

/* The daemons' page gets the timeline of the stamps. The file gets cluster
 * time, and the clock of core/ordering.h. Both get utc, if its epoch is that of
 * UTC. slept_ns is the value of clock_slept_ns() up to which the clocks account
 * for suspends. */
void publish_clocks(struct publish *publish,
		    const struct timesync_clock *timeline,
		    const struct timesync_clock *utc,
		    const struct timesync_clock *shown,
		    const struct timesync_clock *ordering, int64_t slept_ns);

/* Like publish_clocks(), with one clock in all roles. */
void publish_clock(struct publish *publish, const struct timesync_clock *clock,
		   int64_t slept_ns);

#endif
