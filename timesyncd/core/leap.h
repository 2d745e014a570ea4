/* An announced leap second, and what it does to intervals for UTC.
 *
 * Unix time steps at a leap second, and nobody can tell to the millisecond on
 * which side of the step an answer was made. So in a window around it every
 * interval covers both counts, the one before and the one after the step.
 * Seconds from midnight, as counted before the step:
 *
 *	   -13            -5         0      +3
 *	armed | lead-in    | window         | over
 *	      | line moves | intervals hold | intervals hold the new count;
 *	      | half way   | both counts    | the line moves the other half
 *
 * The lead-in keeps the bound near half a second, so the clock stays usable.
 * All intervals are UTC minus raw.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_LEAP_H
#define RAFTFS_TIMESYNCD_CORE_LEAP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/interval.h"
#include "timesyncd/core/timesync.h"

/* All zero: none is known. */
struct leap {
	enum timesync_leap armed; /* until its window opens */
	int64_t midnight_ns;	  /* UTC */
	/* The last window, in raw time; step_ns 0: there was none. */
	int64_t step_ns;
	int64_t begin_ns, end_ns;
	bool open;
};

/* The midnight after utc_ns on 30 June and 31 December; else 0. Every leap
 * second so far was on one of these days, and servers have announced false ones
 * for others. */
int64_t leap_midnight_ns(int64_t utc_ns);

/* The effect of a leap second on a clock whose line shows line_ns. This is the
 * calendar alone, with a margin: usually there is no leap second. */
enum leap_phase {
	LEAP_FAR,
	LEAP_NEAR,   /* the line may be away from UTC */
	LEAP_WINDOW, /* and intervals may hold both counts */
};
enum leap_phase leap_phase_at(int64_t line_ns);

/* An announcement, or its withdrawal, at utc_ns. It counts only on a day with a
 * leap_midnight_ns(), and not within a window. True: leap->armed has changed.
 */
bool leap_announce(struct leap *leap, enum timesync_leap kind, int64_t utc_ns);

/* Open the window if it is due at raw_ns, where UTC is raw_ns + offset_ns.
 * True: it was opened, and the caller's own interval needs leap_cover(). */
bool leap_open(struct leap *leap, int64_t raw_ns, int64_t offset_ns);

/* Close the window if it is over. True: it was closed, and *truth, which
 * covered both counts, covers the new one. */
bool leap_close(struct leap *leap, int64_t raw_ns, struct interval *truth);

/* An interval that was measured at measured_ns, as it holds now. */
struct interval leap_cover(const struct leap *leap, struct interval claim,
			   int64_t measured_ns);

/* The aim of the published line at raw_ns, given the proven interval. */
struct interval leap_aim(const struct leap *leap, int64_t raw_ns,
			 struct interval truth);

/* Announce the leap in a clock about to be published, and end that clock before
 * a step that its bound does not cover. */
void leap_mark(const struct leap *leap, struct interval truth,
	       struct timesync_clock *clock);

#endif
