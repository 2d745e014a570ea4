/* Computes when a leap second can occur, and widens the error intervals of UTC
 * in the seconds around it. */
#include "timesyncd/core/leap.h"

#include "common/units.h"

#define DAY_NS (86400 * NS_PER_SEC)
/* Times relative to the midnight of a leap second. From LEAD_IN_NS, the
 * published time is slewed by half of the leap. From BEGIN_NS to END_NS (the
 * window), error intervals cover the time both with and without the leap.
 *
 * A clock that was published before the window expires at VOID_NS. A deleted
 * second begins at -1 s, and a usable clock may be wrong by 1 s more.
 */
#define LEAD_IN_NS (-13 * NS_PER_SEC)
#define BEGIN_NS   (-5 * NS_PER_SEC)
#define VOID_NS	   (-2 * NS_PER_SEC)
#define END_NS	   (3 * NS_PER_SEC)
/* This long after midnight, a leap second is surely over. The published time
 * needs about 10 s after END_NS to reach UTC again. */
#define SETTLED_NS (60 * NS_PER_SEC)
/* The margin with which leap_phase_at() compares times. The published time may
 * be a second from UTC, and is renewed only once a second. */
#define SLACK_NS (2 * NS_PER_SEC)

/* Returns the number of days in the first or the `second` half of `year`. */
static int64_t days_of_half(int64_t year, bool second)
{
	bool long_year = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);

	return second ? 184 : 181 + long_year;
}

int64_t leap_midnight_ns(int64_t utc_ns)
{
	int64_t tomorrow = utc_ns / DAY_NS + 1;
	/* The first day of a half year, in days since 1970. */
	int64_t first = 0;

	if (utc_ns < 0 || utc_ns > INT64_MAX - 2 * DAY_NS)
		return 0;
	for (int halves = 0; first < tomorrow; halves++)
		first += days_of_half(1970 + halves / 2, halves % 2);
	return first == tomorrow ? tomorrow * DAY_NS : 0;
}

enum leap_phase leap_phase_at(int64_t line_ns)
{
	int64_t midnight_ns = line_ns > SETTLED_NS
				      ? leap_midnight_ns(line_ns - SETTLED_NS)
				      : 0;

	if (midnight_ns == 0 || line_ns < midnight_ns + LEAD_IN_NS - SLACK_NS)
		return LEAP_FAR;
	if (line_ns >= midnight_ns + BEGIN_NS - SLACK_NS &&
	    line_ns < midnight_ns + END_NS + SLACK_NS)
		return LEAP_WINDOW;
	return LEAP_NEAR;
}

static int64_t step_of(enum timesync_leap kind)
{
	return kind == TIMESYNC_LEAP_INSERT ? -NS_PER_SEC : NS_PER_SEC;
}

bool leap_announce(struct leap *leap, enum timesync_leap kind, int64_t utc_ns)
{
	enum timesync_leap was = leap->armed;

	if (leap->open)
		return false;
	leap->midnight_ns =
		kind != TIMESYNC_LEAP_NONE ? leap_midnight_ns(utc_ns) : 0;
	leap->armed = leap->midnight_ns != 0 ? kind : TIMESYNC_LEAP_NONE;
	return leap->armed != was;
}

bool leap_open(struct leap *leap, int64_t raw_ns, int64_t offset_ns)
{
	int64_t midnight_raw_ns = leap->midnight_ns - offset_ns;

	if (leap->armed == TIMESYNC_LEAP_NONE ||
	    raw_ns < midnight_raw_ns + BEGIN_NS)
		return false;
	leap->step_ns = step_of(leap->armed);
	leap->begin_ns = midnight_raw_ns + BEGIN_NS;
	leap->end_ns = midnight_raw_ns + END_NS;
	leap->armed = TIMESYNC_LEAP_NONE;
	leap->open = true;
	return true;
}

bool leap_close(struct leap *leap, int64_t raw_ns, struct interval *truth)
{
	struct interval cut;

	if (!leap->open || raw_ns < leap->end_ns)
		return false;
	leap->open = false;
	cut = interval_intersect(*truth, interval_shift(*truth, leap->step_ns));
	/* `cut` is empty if *truth was too narrow to cover the times both with
	 * and without the leap. Such an interval was measured after the leap,
	 * and stays as it is. */
	if (!interval_is_empty(cut))
		*truth = cut;
	return true;
}

struct interval leap_cover(const struct leap *leap, struct interval claim,
			   int64_t measured_ns)
{
	struct interval after = interval_shift(claim, leap->step_ns);

	if (leap->step_ns == 0 || measured_ns >= leap->end_ns)
		return claim;
	if (measured_ns >= leap->begin_ns)
		return interval_widen(claim, NS_PER_SEC);
	if (!leap->open)
		return after;
	return leap->step_ns < 0
		       ? (struct interval){after.low_ns, claim.high_ns}
		       : (struct interval){claim.low_ns, after.high_ns};
}

struct interval leap_aim(const struct leap *leap, int64_t raw_ns,
			 struct interval truth)
{
	int64_t utc_ns = raw_ns + interval_middle_ns(truth);

	if (leap->open)
		return (struct interval){interval_middle_ns(truth),
					 interval_middle_ns(truth)};
	if (leap->armed != TIMESYNC_LEAP_NONE &&
	    utc_ns >= leap->midnight_ns + LEAD_IN_NS)
		return interval_shift(truth, step_of(leap->armed) / 2);
	return truth;
}

void leap_mark(const struct leap *leap, struct interval truth,
	       struct timesync_clock *clock)
{
	int64_t void_ns =
		leap->midnight_ns + VOID_NS - interval_middle_ns(truth);

	clock->leap = leap->armed;
	if (leap->armed != TIMESYNC_LEAP_NONE && clock->void_after_ns > void_ns)
		clock->void_after_ns = void_ns;
	if (leap->open && clock->asof_ns < leap->end_ns - END_NS)
		clock->leap = leap->step_ns < 0 ? TIMESYNC_LEAP_INSERT
						: TIMESYNC_LEAP_DELETE;
}
