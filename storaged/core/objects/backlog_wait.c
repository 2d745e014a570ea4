/* Decides whether a checkpoint waits for the pending uploads to the object
 * store. It counts the uploaded bytes, and weighs failed uploads against
 * successful ones. */
#include "storaged/core/objects/backlog_wait.h"

/* Uploads count as failing at this value of failure_score. It is more than 3,
 * because a single broken link fails all three uploads that are under way. */
#define SCORE_FAILING 4u
#define SCORE_MAX     7u

#define FAILED_ROUNDS_MAX 2u

void backlog_wait_note_stored(struct backlog_wait *wait, uint64_t bytes)
{
	wait->uploaded_bytes += bytes;
	wait->failure_score /= 2;
}

void backlog_wait_note_failed(struct backlog_wait *wait)
{
	wait->failure_score += wait->failure_score < SCORE_MAX;
}

bool backlog_wait_holds(struct backlog_wait *wait, uint64_t backlog_bytes)
{
	const bool is_large = backlog_bytes > BACKLOG_WAIT_CARRIED_BYTES;
	const bool is_failing = wait->failure_score >= SCORE_FAILING;
	/* The checkpoint waits until round_bytes have been uploaded. But
	 * deleted files leave the queue without an upload. So lower that goal
	 * to what can still be reached. */
	const uint64_t possible_bytes = wait->uploaded_bytes + backlog_bytes;

	if (wait->round_bytes > possible_bytes)
		wait->round_bytes = possible_bytes;
	const bool has_ended = wait->uploaded_bytes >= wait->round_bytes;

	wait->was_cut_short = is_large && is_failing;
	if (is_failing || (has_ended && !is_large)) {
		wait->round_bytes = 0;
	} else if (has_ended) {
		if (wait->round_bytes == 0)
			wait->failed_rounds = 0;
		else if (backlog_bytes > wait->round_bytes / 4 * 3)
			wait->failed_rounds++;
		wait->round_bytes = wait->failed_rounds < FAILED_ROUNDS_MAX
					    ? backlog_bytes
					    : 0;
		wait->uploaded_bytes = 0;
	}
	return wait->round_bytes != 0;
}

bool backlog_wait_resumes(const struct backlog_wait *wait)
{
	return wait->was_cut_short && wait->failure_score == 0;
}
