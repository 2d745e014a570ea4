/* The lease of a session, as its client counts it. */
#include "client/lib/core/session_lease.h"

#include <sys/param.h>

#define LIFE_DEFAULT_NS (10 * NS_PER_SEC) /* a node that does not say */
#define LIFE_MIN_NS	NS_PER_SEC
/* The client's clock and cluster time may differ by one part in so many: twice
 * the default max_rate_ppm, and what NTP may slew, with room to spare. */
#define DRIFT_PARTS 500
#define TICK_MAX_NS (500 * NS_PER_MS)

void session_lease_init(struct session_lease *lease)
{
	*lease = (struct session_lease){.next_seq = 1,
					.life_ns = LIFE_DEFAULT_NS};
}

/* The lease counts from before the request: the cluster's begins later. */
void session_lease_ask(struct call *call, uint64_t session, int64_t boot_ns)
{
	call->request.op = session != 0
				   ? DISTRIBUTED_FS__FILE_OP__OP_RENEW_SESSION
				   : DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION;
	call->request.session = session;
	call->asked_boot_ns = boot_ns;
}

static void adopt(struct session_lease *lease, const struct call *call)
{
	const int64_t life_ns =
		(int64_t)call->reply->session_timeout_ms * NS_PER_MS;

	lease->id = call->reply->session;
	lease->next_seq = 1;
	lease->given_up_seq = 0;
	lease->life_ns =
		life_ns > 0 ? MAX(life_ns, LIFE_MIN_NS) : LIFE_DEFAULT_NS;
	lease->renewed_boot_ns = call->asked_boot_ns;
}

void session_lease_granted(struct session_lease *lease, const struct call *call)
{
	if (call->request.op == DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION)
		adopt(lease, call);
	else if (call->request.session == lease->id &&
		 call->asked_boot_ns > lease->renewed_boot_ns)
		lease->renewed_boot_ns = call->asked_boot_ns;
}

int64_t session_lease_end_ns(const struct session_lease *lease,
			     uint64_t session)
{
	if (session == 0 || session != lease->id)
		return 0;
	const int64_t life_ns = lease->life_ns;

	return units_add_sat(lease->renewed_boot_ns,
			     life_ns - life_ns / DRIFT_PARTS);
}

uint64_t session_lease_valid(const struct session_lease *lease, int64_t boot_ns)
{
	return boot_ns < session_lease_end_ns(lease, lease->id) ? lease->id : 0;
}

uint64_t session_lease_due(const struct session_lease *lease, int64_t boot_ns)
{
	return boot_ns - lease->renewed_boot_ns >= lease->life_ns / 3
		       ? lease->id
		       : 0;
}

int64_t session_lease_tick_ns(const struct session_lease *lease)
{
	return MIN(lease->life_ns / 3, TICK_MAX_NS);
}
