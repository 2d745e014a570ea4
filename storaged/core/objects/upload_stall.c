/* Timers for a leader whose uploads to the object store fail: when to retry,
 * when the bucket counts as full, and when to hand the leadership over. */
#include "storaged/core/objects/upload_stall.h"

#include <sys/param.h>

#include "storaged/core/objects/catalog.h"

void upload_stall_back_off(struct upload_stall_backoff *backoff, int64_t max_ns,
			   int64_t now_raw_ns)
{
	/* A failure during the pause does not lengthen it. So attempts that
	 * began together count as one. */
	if (now_raw_ns < backoff->until_raw_ns)
		return;
	backoff->pause_ns = MIN(MAX(2 * backoff->pause_ns, NS_PER_SEC), max_ns);
	backoff->until_raw_ns = now_raw_ns + backoff->pause_ns;
}

void upload_stall_note_refusal(struct upload_stall_refusals *refusals,
			       int64_t now_raw_ns)
{
	if (refusals->first_raw_ns == 0)
		refusals->first_raw_ns = now_raw_ns;
	refusals->last_raw_ns = now_raw_ns;
}

bool upload_stall_is_full(const struct upload_stall_refusals *refusals,
			  int64_t age_ns, int64_t interval_ns)
{
	const int64_t span_ns = refusals->last_raw_ns - refusals->first_raw_ns;

	return (span_ns / 2 >= interval_ns ||
		span_ns >= UPLOAD_STALL_FULL_MAX_NS) &&
	       (age_ns < 0 || age_ns / CATALOG_CHECKPOINTS >= interval_ns);
}

bool upload_stall_should_ask(struct upload_stall *stall, bool is_stalled,
			     int64_t now_raw_ns)
{
	if (!is_stalled) {
		stall->heir = 0;
		stall->ask_raw_ns = 0;
		return false;
	}
	if (stall->ask_raw_ns == 0)
		stall->ask_raw_ns = now_raw_ns + UPLOAD_STALL_WAIT_NS;
	return now_raw_ns >= MAX(stall->ask_raw_ns, stall->paused_until_raw_ns);
}

static void pause_after_hand_over(struct upload_stall *stall,
				  int64_t now_raw_ns)
{
	const bool was_quiet = now_raw_ns - stall->paused_until_raw_ns >
			       UPLOAD_STALL_PAUSE_MAX_NS;

	stall->pause_ns =
		was_quiet || stall->pause_ns == 0
			? UPLOAD_STALL_PAUSE_MIN_NS
			: MIN(2 * stall->pause_ns, UPLOAD_STALL_PAUSE_MAX_NS);
	stall->paused_until_raw_ns = now_raw_ns + stall->pause_ns;
}

bool upload_stall_hear(struct upload_stall *stall, uint32_t node,
		       bool can_upload, int64_t now_raw_ns)
{
	if (stall->ask_raw_ns == 0)
		return false;
	stall->ask_raw_ns = now_raw_ns + UPLOAD_STALL_CONFIRM_NS;
	if (can_upload && stall->heir != node) {
		stall->heir = node;
		return false;
	}
	/* Ask another node next time. Do so even if this node can upload and
	 * was chosen as the next leader, because raftd may refuse to hand the
	 * leadership to it. */
	stall->turn++;
	stall->heir = 0;
	if (can_upload)
		pause_after_hand_over(stall, now_raw_ns);
	return can_upload;
}
