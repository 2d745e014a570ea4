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
 * In the lead-in, the line moves to the middle between both counts. That keeps
 * the bound near half a second, so the clock stays usable. All intervals are
 * UTC minus raw time.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_LEAP_H
#define RAFTFS_TIMESYNCD_CORE_LEAP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/interval.h"
#include "timesyncd/core/timesync.h"

/* All zero if no leap second is known. */
struct leap {
	/* The announced leap second, until its window opens. */
	enum timesync_leap armed;
	/* The midnight of that leap second, in UTC. */
	int64_t midnight_ns;
	/* The last window: the step of Unix time, and the raw times at which
	 * the window begins and ends. step_ns is 0 if there was no window. */
	int64_t step_ns;
	int64_t begin_ns, end_ns;
	bool open;
};

/* Returns the next midnight if utc_ns is on 30 June or 31 December, and
 * otherwise 0. Every leap second so far was on one of these days, and servers
 * have announced false ones for other days. */
int64_t leap_midnight_ns(int64_t utc_ns);

/* How a leap second could affect a clock whose line shows line_ns.
 * leap_phase_at() uses only the calendar, with a margin, so usually no leap
 * second really occurs. */
enum leap_phase {
	LEAP_FAR,
	LEAP_NEAR,   /* the line may be away from UTC */
	LEAP_WINDOW, /* intervals may also hold both counts */
};
enum leap_phase leap_phase_at(int64_t line_ns);

/* Records an announcement, or its withdrawal, at utc_ns. An announcement counts
 * only on 30 June and 31 December, and not while a window is open. Returns true
 * if leap->armed has changed. */
bool leap_announce(struct leap *leap, enum timesync_leap kind, int64_t utc_ns);

/* Opens the window if it is due at raw_ns; UTC is raw_ns + offset_ns. Returns
 * true if it was opened. The caller must then pass its own interval through
 * leap_cover(). */
bool leap_open(struct leap *leap, int64_t raw_ns, int64_t offset_ns);

/* Closes the window if it is over. Returns true if it was closed. *truth, which
 * covered both counts, is then narrowed to the new count. */
bool leap_close(struct leap *leap, int64_t raw_ns, struct interval *truth);

/* Returns `claim`, which was measured at the raw time measured_ns, moved or
 * widened for the last leap second. */
struct interval leap_cover(const struct leap *leap, struct interval claim,
			   int64_t measured_ns);

/* Returns the interval in which the published line belongs at raw_ns, given the
 * proven interval `truth`. */
struct interval leap_aim(const struct leap *leap, int64_t raw_ns,
			 struct interval truth);

/* Sets the leap flag in a clock that is about to be published. Makes the clock
 * expire before a leap second that its bound does not cover. */
void leap_mark(const struct leap *leap, struct interval truth,
	       struct timesync_clock *clock);

#endif
