/* The core's answer, put where others read it: the clock page handed out by
 * the supervisor, and a file of the same layout for all other programs.
 */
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
	struct clockpage *page; /* NULL: none handed out yet */
	struct clockpage *view; /* NULL: could not be made */
	uint32_t disruptions_base;
	uint64_t vm_marker; /* the last one that the clocks account for */
	int32_t learnt_ppb; /* set by the caller */
	enum clock_steering host; /* likewise */
	struct clock_date date;
	bool has_rival;
	struct fastline fast;
};

/* Map and seal the page behind fd (borrowed), make the view in run_dir. A view
 * that cannot be made is logged and left out. Errors: VERSION, DENIED, IO. */
RFS_MUST_USE enum rfs_err publish_init(struct publish *publish, int fd,
				       uint64_t generation,
				       const char *run_dir);
/* The file view alone, its generation above that of a file left there by an
 * earlier run. IO: logged. */
RFS_MUST_USE enum rfs_err publish_init_file(struct publish *publish,
					    const char *run_dir);
void publish_fini(struct publish *publish);

/* The counter as published. It is never the same in two generations of the
 * page: nobody can tell what happened in between. */
uint32_t publish_disruptions(const struct publish *publish,
			     const struct timesync_clock *clock);

/* The daemons' page gets the timeline of the stamps. The file gets cluster time,
 * and the clock of core/ordering.h. Both get utc, if its epoch is that of UTC.
 * slept_ns: clock_slept_ns() up to which they account for suspends. */
void publish_clocks(struct publish *publish,
		    const struct timesync_clock *timeline,
		    const struct timesync_clock *utc,
		    const struct timesync_clock *shown,
		    const struct timesync_clock *ordering, int64_t slept_ns);

/* The same, where all are one. */
void publish_clock(struct publish *publish, const struct timesync_clock *clock,
		   int64_t slept_ns);

#endif
