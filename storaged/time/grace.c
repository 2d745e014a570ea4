/* Measures how long this node has led without a gap. */
#include "storaged/time/grace.h"

#include <sys/param.h>

#include "proto/request_fields.h"

void grace_tick(struct grace *grace, bool leads, int64_t raw_ns)
{
	if (!leads)
		grace->since_raw_ns = 0;
	else if (grace->since_raw_ns == 0 ||
		 raw_ns - grace->seen_raw_ns > GRACE_GAP_NS)
		grace->since_raw_ns = raw_ns;
	grace->seen_raw_ns = raw_ns;
}

/* A client needs some seconds to find the leader, however short its session is.
 * Three quarters leave time for the election, so the session of a dead leader's
 * host still ends about one life after its last renewal. */
bool grace_is_over(const struct grace *grace, int64_t life_ns,
		   int64_t timeout_ns)
{
	return grace->since_raw_ns != 0 &&
	       grace->seen_raw_ns - grace->since_raw_ns >=
		       MIN(life_ns / 4 * 3, timeout_ns / 2);
}

int64_t grace_life_ns(uint64_t wanted_ms, int64_t timeout_ns)
{
	const uint64_t life_ms = MAX(wanted_ms, REQUEST_SESSION_MIN_MS);

	if (wanted_ms == 0 || life_ms >= (uint64_t)(timeout_ns / NS_PER_MS))
		return timeout_ns;
	return (int64_t)life_ms * NS_PER_MS;
}
