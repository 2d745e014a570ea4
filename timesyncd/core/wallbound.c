/* The distance of the wall clock from the ends of the interval for UTC. */
#include "timesyncd/core/wallbound.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/units.h"
#include "timesyncd/core/reference.h"

bool wallbound_make(const struct timesync_clock *utc,
		    const struct wallbound_host *host, struct wallbound *bound)
{
	const struct interval early = timesync_clock_at(utc, host->raw_ns);
	const struct interval late = timesync_clock_at(utc, host->raw_after_ns);
	int64_t drift_ppb = utc->growth_ppb + llabs(utc->drift_ppb) +
			    host->pace_ppb + WALLBOUND_MARGIN_PPB;

	/* The reader's age is on a clock that may be slewed 10 % slow. */
	drift_ppb += drift_ppb / 8;
	if (utc->epoch != REFERENCE_EPOCH || interval_is_empty(early) ||
	    interval_is_empty(late) || drift_ppb >= PPB)
		return false;
	bound->drift_ppb = (uint32_t)drift_ppb;
	/* That clock also lags, by a tick or a little more. */
	bound->bound_ns = MAX(host->wall_ns - early.low_ns,
			      late.high_ns - host->wall_ns) +
			  units_scale_ppb(2 * host->tick_ns, drift_ppb) + 1;
	/* The clock ends before a leap second that its bound does not cover. */
	if (utc->leap != TIMESYNC_LEAP_NONE &&
	    utc->void_after_ns - host->raw_ns < 2 * WALLBOUND_LIFE_NS)
		bound->bound_ns += NS_PER_SEC;
	return true;
}
