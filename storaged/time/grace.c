/* Measures how long this node has led without a gap. */
#include "storaged/time/grace.h"

bool grace_is_over(struct grace *grace, bool leads, int64_t raw_ns,
		   int64_t needed_ns)
{
	if (!leads)
		grace->since_raw_ns = 0;
	else if (grace->since_raw_ns == 0 ||
		 raw_ns - grace->seen_raw_ns > GRACE_GAP_NS)
		grace->since_raw_ns = raw_ns;
	grace->seen_raw_ns = raw_ns;
	return leads && raw_ns - grace->since_raw_ns >= needed_ns;
}
