/* The error that NTP clients are told. RFC 5905 (section 7.2, PHI) assumes that
 * a corrected oscillator keeps its rate within 15 ppm, and clients drop a
 * server whose error has passed a few seconds. The proven bound grows far
 * faster.
 *
 * So one proven interval is kept, and aged by that tolerance around the
 * measured rate. A later interval replaces it as soon as it is narrower. This
 * needs no age of a measurement, and so works through any number of nodes and
 * relays. The result is no proof: it is true while the oscillator keeps that
 * tolerance.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_DISPERSION_H
#define RAFTFS_TIMESYNCD_CORE_DISPERSION_H

#include "timesyncd/core/timesync.h"

#define DISPERSION_PHI_PPB 15000

/* All zero: no interval is kept. */
struct dispersion {
	bool kept;
	int64_t at_ns;		/* raw */
	struct interval offset; /* UTC minus raw, proven at at_ns */
	struct rate_range rate;
};

/* Call with each new bound to UTC. rate_ppb is UTC's rate against raw. While
 * its sigma_ppb is large, three sigmas replace the tolerance. */
void dispersion_offer(struct dispersion *dispersion,
		      const struct timesync_clock *utc, int64_t rate_ppb,
		      int64_t sigma_ppb);

/* The error of a line of UTC at its asof_ns; never more than its bound. */
int64_t dispersion_error_ns(const struct dispersion *dispersion,
			    const struct timesync_clock *utc);

#endif
