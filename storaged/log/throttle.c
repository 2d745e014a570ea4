/* Delays commands at growing intervals. */
#include "storaged/log/throttle.h"

#include <sys/param.h>

void throttle_begin(struct throttle *throttle, uint64_t full_index,
		    int64_t now_raw_ns)
{
	if (throttle->full_index == 0)
		*throttle = (struct throttle){.full_index = full_index,
					      .since_raw_ns = now_raw_ns};
}

void throttle_end(struct throttle *throttle)
{
	throttle->full_index = 0;
}

int64_t throttle_delay_ns(struct throttle *throttle, uint64_t applied_index,
			  int64_t now_raw_ns)
{
	/* Past the estimate, raftd's refusals are the only limit. */
	if (throttle->full_index <= applied_index)
		return 0;
	const int64_t room = (int64_t)(throttle->full_index - applied_index);
	const int64_t delay_ns = MIN(MAX(throttle->next_raw_ns - now_raw_ns, 0),
				     THROTTLE_DELAY_MAX_NS);

	throttle->next_raw_ns = now_raw_ns + delay_ns +
				(now_raw_ns - throttle->since_raw_ns) / room;
	return MAX(delay_ns - THROTTLE_BURST_NS, 0);
}
