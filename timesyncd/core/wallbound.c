/* Computes the wall clock's error bound: its distance from the further end of
 * an interval that contains the true time. */
#include "timesyncd/core/wallbound.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/units.h"
#include "timesyncd/core/reference.h"

#define DAY_NS (86400 * NS_PER_SEC)

static bool cover(const struct timesync_clock *clock,
		  const struct wallbound_host *host, struct wallbound *bound)
{
	const struct interval early = timesync_clock_at(clock, host->raw_ns);
	const struct interval late =
		timesync_clock_at(clock, host->raw_after_ns);
	int64_t drift_ppb = clock->growth_ppb + llabs(clock->drift_ppb) +
			    host->pace_ppb + WALLBOUND_MARGIN_PPB;

	/* The bound's reader multiplies this drift by the bound's age. It
	 * measures that age on a clock that may be slewed to run 10 % slow. An
	 * extra eighth makes up for that. */
	drift_ppb += drift_ppb / 8;
	if (interval_is_empty(early) || interval_is_empty(late) ||
	    drift_ppb >= PPB)
		return false;
	bound->drift_ppb = (uint32_t)drift_ppb;
	/* Add the drift of two ticks. The reader measures the bound's age on
	 * the coarse clock, which lags by a tick or a little more. */
	bound->bound_ns = MAX(host->wall_ns - early.low_ns,
			      late.high_ns - host->wall_ns) +
			  units_scale_ppb(2 * host->tick_ns, drift_ppb) + 1;
	return true;
}

bool wallbound_make(const struct timesync_clock *utc,
		    const struct wallbound_host *host, struct wallbound *bound)
{
	if (utc->epoch != REFERENCE_EPOCH || !cover(utc, host, bound))
		return false;
	/* Add a second shortly before a leap second. `utc` itself expires
	 * before the leap, but a ClockBound client would keep using this bound.
	 */
	if (utc->leap != TIMESYNC_LEAP_NONE &&
	    utc->void_after_ns - host->raw_ns < 2 * WALLBOUND_LIFE_NS)
		bound->bound_ns += NS_PER_SEC;
	return true;
}

bool wallbound_of_cluster(const struct timesync_clock *pledged,
			  const struct wallbound_host *host,
			  struct wallbound *bound)
{
	/* True if the kernel may make a leap second while this bound is in use.
	 * The kernel leaps at a tick shortly after its midnight. */
	const bool may_leap = pledged->leap != TIMESYNC_LEAP_NONE &&
			      (host->wall_ns - NS_PER_SEC) % DAY_NS >
				      DAY_NS - 2 * WALLBOUND_LIFE_NS;

	if (!cover(pledged, host, bound))
		return false;
	bound->bound_ns = units_add_sat(bound->bound_ns,
					llabs(host->step_ns) +
						(may_leap ? NS_PER_SEC : 0));
	return true;
}
