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
	/* The kind of leap second that is announced. It is cleared a few
	 * seconds before the leap, when leap_open() succeeds. */
	enum timesync_leap armed;
	/* The midnight of that leap second, in UTC. */
	int64_t midnight_ns;
	/* The step of Unix time at the last leap second; 0 if there was none.
	 * begin_ns and end_ns are the raw times that limit the "window", the
	 * few seconds around that leap second. */
	int64_t step_ns;
	int64_t begin_ns, end_ns;
	bool open;
};

/* Returns the next midnight if utc_ns is on 30 June or 31 December, and
 * otherwise 0. Every leap second so far was on one of these days, and servers
 * have announced false ones for other days. */
int64_t leap_midnight_ns(int64_t utc_ns);

/* How near the published time line_ns is to a midnight at which a leap second
 * may occur. leap_phase_at() uses only the calendar, with a margin, so usually
 * no leap second really occurs. */
enum leap_phase {
	LEAP_FAR,
	/* The published time may be smeared, and so differ from UTC. */
	LEAP_NEAR,
	/* As for LEAP_NEAR. Also, the error bound may be widened to cover the
	 * time both with and without the leap second. */
	LEAP_WINDOW,
};
enum leap_phase leap_phase_at(int64_t line_ns);

/* Records at utc_ns that a leap second was announced or withdrawn. An
 * announcement counts only on 30 June and 31 December, and not during the
 * seconds around a leap (leap->open). Returns true if leap->armed has changed.
 */
bool leap_announce(struct leap *leap, enum timesync_leap kind, int64_t utc_ns);

/* Opens the window around the announced leap second, if that is due at raw_ns.
 * In the window, intervals cover the times both with and without the leap. UTC
 * is raw_ns + offset_ns. Returns true if the window was opened. The caller must
 * then pass its own interval through leap_cover(). */
bool leap_open(struct leap *leap, int64_t raw_ns, int64_t offset_ns);

/* Closes the window around the leap second if the window is over, and then
 * returns true. *truth, which covered the times both with and without the leap,
 * is then narrowed to the time with the leap. */
bool leap_close(struct leap *leap, int64_t raw_ns, struct interval *truth);

/* `claim` is an interval for UTC minus raw time, measured at the raw time
 * measured_ns. Returns that interval, moved or widened for the last leap
 * second. */
struct interval leap_cover(const struct leap *leap, struct interval claim,
			   int64_t measured_ns);

/* Returns the interval towards which the published time is steered at raw_ns.
 * That is the proven interval `truth`, except near a leap second: there the
 * target is half way between the times with and without the leap. */
struct interval leap_aim(const struct leap *leap, int64_t raw_ns,
			 struct interval truth);

/* Sets the leap flag in a clock that is about to be published. Makes the clock
 * expire before a leap second that its bound does not cover. */
void leap_mark(const struct leap *leap, struct interval truth,
	       struct timesync_clock *clock);

#endif
