/* The error that NTP clients are told. RFC 5905 (section 7.2, PHI) assumes that
 * a corrected oscillator keeps its rate within 15 ppm, and clients drop a
 * server whose error has passed a few seconds. The proven bound grows far
 * faster.
 *
 * So one proven interval is kept, and aged by that tolerance around the
 * measured rate. A later interval replaces it as soon as it is narrower. The
 * method does not need to know a measurement's age, so it works through any
 * number of nodes and relays. The result is not proven: it is true only while
 * the oscillator stays within the tolerance.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_DISPERSION_H
#define RAFTFS_TIMESYNCD_CORE_DISPERSION_H

#include "timesyncd/core/timesync.h"

#define DISPERSION_PHI_PPB 15000

/* The interval that is kept. In a struct of zeros, none is kept. */
struct dispersion {
	bool kept;
	int64_t at_ns;		/* raw time */
	struct interval offset; /* UTC minus raw, proven at at_ns */
	struct rate_range rate;
};

/* Call with each new bound to UTC. rate_ppb is UTC's rate against the raw
 * clock, and sigma_ppb is that rate's likely error. The tolerance is
 * DISPERSION_PHI_PPB or three sigmas, whichever is larger. */
void dispersion_offer(struct dispersion *dispersion,
		      const struct timesync_clock *utc, int64_t rate_ppb,
		      int64_t sigma_ppb);

/* Returns the error to state for `utc` at its asof_ns. It is never more than
 * the proven bound. */
int64_t dispersion_error_ns(const struct dispersion *dispersion,
			    const struct timesync_clock *utc);

#endif
