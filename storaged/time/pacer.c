/* Chooses the pacer, and the wait of each keep-alive. */
#include "storaged/time/pacer.h"

#include <sys/param.h>

#include "proto/request_fields.h"

int64_t pacer_wait_ns(struct pacer *pacer, uint64_t session, int64_t life_ns,
		      int64_t age_ns, int64_t raw_ns)
{
	const int64_t until_ns = units_add_sat(raw_ns, life_ns / 2);

	if (life_ns < REQUEST_SESSION_MIN_MS * NS_PER_MS ||
	    age_ns > life_ns / 2)
		return 0;
	if (session != pacer->session && raw_ns < pacer->until_raw_ns) {
		pacer->others_until_raw_ns =
			MAX(pacer->others_until_raw_ns, until_ns);
		if (life_ns >= pacer->life_ns)
			return PACER_LONG_NS;
	}
	pacer->session = session;
	pacer->life_ns = life_ns;
	pacer->until_raw_ns = until_ns;
	return raw_ns < pacer->others_until_raw_ns ? PACER_SHORT_NS : 0;
}
