/* Computes the error that NTP clients are told. RFC 5905 (section 7.2, PHI)
 * assumes that a corrected oscillator keeps its rate within 15 ppm. Clients
 * drop a server whose error has passed a few seconds. Our proven error bound
 * grows far faster than 15 ppm, so it does not suit them.
 *
 * So one proven interval for UTC is kept. It moves at the measured rate, and
 * widens only by that tolerance. A later interval replaces it as soon as it is
 * narrower. The method does not need to know a measurement's age, so it works
 * however many hosts have passed the time on. The result is not proven: it is
 * true only while the oscillator stays within the tolerance.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_DISPERSION_H
#define RAFTFS_TIMESYNCD_CORE_DISPERSION_H

#include "timesyncd/core/timesync.h"

#define DISPERSION_PHI_PPB 15000

/* The saved interval for UTC from which NTP clients are told our error. In a
 * zeroed struct, no interval is saved. */
struct dispersion {
	bool kept;
	int64_t at_ns;		/* raw time at which `offset` was proven */
	struct interval offset; /* contains UTC minus raw time, at at_ns */
	struct rate_range rate;
};

/* Saves the interval of `utc`, unless the saved interval is still narrower.
 * Call it with each new error bound for UTC. rate_ppb is UTC's rate against the
 * raw clock, and sigma_ppb is that rate's likely error. The saved interval
 * widens by DISPERSION_PHI_PPB or three sigmas, whichever is larger. */
void dispersion_offer(struct dispersion *dispersion,
		      const struct timesync_clock *utc, int64_t rate_ppb,
		      int64_t sigma_ppb);

/* Returns the error that NTP clients are told for the clock `utc`, at its
 * asof_ns. It is never more than utc->bound_ns. */
int64_t dispersion_error_ns(const struct dispersion *dispersion,
			    const struct timesync_clock *utc);

#endif
