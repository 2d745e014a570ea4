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

/* The name of the file in run_dir from which other programs read the clock. */
#define PUBLISH_FILE "clock.page"

struct publish {
	/* The daemons' clock page; NULL until the supervisor has passed it. */
	struct clockpage *page;
	struct clockpage *view; /* the file; NULL if it could not be made */
	uint32_t disruptions_base;
	/* The value of vmclock_marker() when the published clocks were last
	 * checked for a disruption. That value changes when the virtual machine
	 * is migrated or restored. */
	uint64_t vm_marker;
	/* The published clocks account for all pauses before this mark. */
	struct pause_mark pause;
	/* The learnt rate of UTC against the raw clock. The caller sets this
	 * field and the next three. */
	int32_t learnt_ppb;
	enum clock_steering host;
	struct clock_date date;
	bool has_rival;
	struct fastline fast;
};

/* Maps and seals the daemons' clock page, whose descriptor `fd` is borrowed.
 * Also creates the clock file in run_dir; if that fails, it is logged and there
 * is no file. Errors: VERSION, DENIED, IO. */
RFS_MUST_USE enum rfs_err publish_init(struct publish *publish, int fd,
				       uint64_t generation,
				       const char *run_dir);
/* Creates only the clock file in run_dir, without a page for the daemons. The
 * file's generation is above that of any file that an earlier run has left.
 * Fails with IO (logged). */
RFS_MUST_USE enum rfs_err publish_init_file(struct publish *publish,
					    const char *run_dir);
void publish_fini(struct publish *publish);

/* Returns the value of the disruption counter to publish for `clock`. The value
 * includes the page's generation, so it changes when a new page replaces the
 * old one. A clock jump between the two pages could have gone unnoticed. */
uint32_t publish_disruptions(const struct publish *publish,
			     const struct timesync_clock *clock);

/* Publishes the clocks in two places, each of which has a first and a second
 * clock.
 *
 * The daemons' shared page gets `timeline`, the cluster's internal time, as its
 * first clock. Its second clock is `shown`, the time that users read. The clock
 * file for other programs gets `shown` first, and `ordering` (core/ordering.h)
 * second. Both places also get `utc`, if that clock really is UTC.
 *
 * slept_ns is the result of clock_suspended_ns() when the clocks were last
 * checked for a suspend.
 */
void publish_clocks(struct publish *publish,
		    const struct timesync_clock *timeline,
		    const struct timesync_clock *utc,
		    const struct timesync_clock *shown,
		    const struct timesync_clock *ordering, int64_t slept_ns);

/* Like publish_clocks(), with one clock in all roles. */
void publish_clock(struct publish *publish, const struct timesync_clock *clock,
		   int64_t slept_ns);

#endif
