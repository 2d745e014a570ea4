/* Keeps the best proven interval for the offset of UTC, and widens it as time
 * passes, like the dispersion of RFC 5905. */
#include "timesyncd/core/dispersion.h"

#include <sys/param.h>

int64_t dispersion_error_ns(const struct dispersion *dispersion,
			    const struct timesync_clock *utc)
{
	if (!dispersion->kept)
		return utc->bound_ns;

	const struct interval aged =
		rate_age(dispersion->offset, utc->asof_ns - dispersion->at_ns,
			 dispersion->rate);

	return MIN(utc->bound_ns, MAX(utc->offset_ns - aged.low_ns,
				      aged.high_ns - utc->offset_ns));
}

void dispersion_offer(struct dispersion *dispersion,
		      const struct timesync_clock *utc, int64_t rate_ppb,
		      int64_t sigma_ppb)
{
	const int64_t tolerance_ppb = MAX(DISPERSION_PHI_PPB, 3 * sigma_ppb);

	if (dispersion_error_ns(dispersion, utc) < utc->bound_ns)
		return;
	*dispersion = (struct dispersion){
		.kept = true,
		.at_ns = utc->asof_ns,
		.offset = {utc->offset_ns - utc->bound_ns + utc->low_inset_ns,
			   utc->offset_ns + utc->bound_ns - utc->high_inset_ns},
		.rate = {rate_ppb - tolerance_ppb, rate_ppb + tolerance_ppb},
	};
}
