/* The lease of a session, as its client counts it. */
#include "client/lib/core/session_lease.h"

#include <sys/param.h>

#include "common/oscillator.h"

#define LIFE_DEFAULT_NS (10 * NS_PER_SEC) /* a node that does not say */
#define LIFE_MIN_NS	NS_PER_SEC
#define TICK_MAX_NS	(500 * NS_PER_MS)
/* Periods are multiples of this, so that different lives share their beats. */
#define BEAT_NS (10 * NS_PER_SEC / 6)

void session_lease_init(struct session_lease *lease)
{
	*lease = (struct session_lease){.next_seq = 1,
					.life_ns = LIFE_DEFAULT_NS};
}

uint64_t session_lease_take_seq(struct session_lease *lease)
{
	if (lease->saved != NULL)
		checked_word_set(&lease->saved->next_seq, lease->next_seq + 1);
	return lease->next_seq++;
}

/* The seq comes last: a new session may go on from that of the old one. */
void session_lease_save(const struct session_lease *lease)
{
	struct saved_session *saved = lease->saved;

	if (saved == NULL)
		return;
	checked_word_set(&saved->life_ms,
			 (uint64_t)(lease->life_ns / NS_PER_MS));
	checked_word_set(&saved->keeps_files, lease->keeps_files);
	checked_word_set(&saved->id, lease->latest_id);
	checked_word_set(&saved->next_seq, lease->next_seq);
}

bool session_lease_recover(struct session_lease *lease)
{
	const uint64_t id = checked_word_get(&lease->saved->id);
	const uint64_t next_seq = checked_word_get(&lease->saved->next_seq);
	const uint64_t life_ms = checked_word_get(&lease->saved->life_ms);
	const uint64_t keeps_files =
		checked_word_get(&lease->saved->keeps_files);

	if ((id | next_seq | life_ms | keeps_files) == CHECKED_WORD_DAMAGED)
		return false;
	lease->id = lease->latest_id = id;
	lease->next_seq = next_seq;
	lease->life_ns = (int64_t)life_ms * NS_PER_MS;
	lease->keeps_files = keeps_files != 0;
	lease->renewed_boot_ns = -lease->life_ns;
	return true;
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

	lease->id = lease->latest_id = call->reply->session;
	lease->inherits_from = 0;
	lease->keeps_files = call->reply->keeps_files;
	lease->next_seq = 1;
	lease->given_up_seq = 0;
	lease->beat_boot_ns = 0;
	lease->life_ns =
		life_ns > 0 ? MAX(life_ns, LIFE_MIN_NS) : LIFE_DEFAULT_NS;
	lease->renewed_boot_ns = call->asked_boot_ns;
	session_lease_save(lease);
}

void session_lease_granted(struct session_lease *lease, const struct call *call)
{
	if (call->request.op == DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION)
		adopt(lease, call);
	else if (call->request.session == lease->id &&
		 call->asked_boot_ns > lease->renewed_boot_ns)
		lease->renewed_boot_ns = call->asked_boot_ns;
}

void session_lease_align(struct session_lease *lease, const struct call *call,
			 int64_t boot_ns)
{
	const int64_t period_ns = lease->life_ns / 3 / BEAT_NS * BEAT_NS;

	lease->beat_boot_ns = 0;
	if (call->request.op != DISTRIBUTED_FS__FILE_OP__OP_RENEW_SESSION ||
	    period_ns == 0 || call->reply->ts_ns <= 0)
		return;
	const int64_t left_ns = period_ns - call->reply->ts_ns % period_ns;

	/* An entry just before a beat counts for that beat. */
	lease->beat_boot_ns =
		boot_ns + left_ns + (left_ns < TICK_MAX_NS / 4 ? period_ns : 0);
}

int64_t session_lease_end_ns(const struct session_lease *lease,
			     uint64_t session)
{
	if (session == 0 || session != lease->id || lease->is_fenced)
		return 0;
	return units_add_sat(lease->renewed_boot_ns,
			     oscillator_least_ns(lease->life_ns));
}

void session_lease_note_pauses(struct session_lease *lease, int64_t paused_ns,
			       int64_t boot_ns)
{
	if (paused_ns == lease->paused_ns)
		return;
	lease->paused_ns = paused_ns;
	lease->doubted_boot_ns = boot_ns;
}

uint64_t session_lease_doubted(const struct session_lease *lease)
{
	const bool is_doubted = lease->paused_ns != 0 &&
				lease->renewed_boot_ns < lease->doubted_boot_ns;

	return is_doubted ? lease->id : 0;
}

uint64_t session_lease_valid(const struct session_lease *lease, int64_t boot_ns)
{
	if (session_lease_doubted(lease) != 0)
		return 0;
	return boot_ns < session_lease_end_ns(lease, lease->id) ? lease->id : 0;
}

bool session_lease_continues(const struct session_lease *lease,
			     uint64_t session)
{
	return session == lease->latest_id ||
	       (lease->inherits_from != 0 && lease->inherits_from <= session &&
		session < lease->latest_id);
}

void session_lease_inherit(struct session_lease *lease,
			   const struct session_lease *previous)
{
	lease->inherits_from = previous->inherits_from != 0
				       ? previous->inherits_from
				       : previous->latest_id;
}

/* A slow answer makes the beat seem later than it is. */
static int64_t due_boot_ns(const struct session_lease *lease)
{
	const int64_t third_ns = lease->renewed_boot_ns + lease->life_ns / 3;

	if (session_lease_doubted(lease) != 0)
		return lease->doubted_boot_ns;
	if (lease->is_eager)
		return lease->renewed_boot_ns + lease->life_ns / 8;
	return lease->beat_boot_ns == 0
		       ? third_ns
		       : MIN(lease->beat_boot_ns, third_ns + TICK_MAX_NS);
}

uint64_t session_lease_due(const struct session_lease *lease, int64_t boot_ns)
{
	return boot_ns >= due_boot_ns(lease) ? lease->id : 0;
}

int64_t session_lease_tick_ns(const struct session_lease *lease,
			      int64_t boot_ns)
{
	const int64_t tick_ns = MIN(lease->life_ns / 3, TICK_MAX_NS);
	const int64_t left_ns = due_boot_ns(lease) - boot_ns;

	/* poll(2) counts whole milliseconds. */
	return left_ns > 0 ? MIN(tick_ns, left_ns + NS_PER_MS) : tick_ns;
}
