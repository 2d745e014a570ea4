/* Followers that need entries from before the log in memory.
 *
 * The host keeps older entries on its disk, and the leader recalls them from
 * there. struct raft_view tells the host which entries to keep. Followers learn
 * that from the leader, because each may lead next. Entries are also kept for a
 * peer that is catching up, from its first answer until it reaches the log in
 * memory (D12).
 */
#include "raftd/core/internal.h"

#include <sys/param.h>

#include "common/check.h"

void lagging_hear(struct raft *raft, struct progress *progress, bool advanced)
{
	struct lagging *lagging = &progress->lagging;
	const uint64_t first = log_first_index(&raft->log);

	if (advanced || !lagging->active)
		lagging->advanced_raw_ns = raft->now.raw_ns;
	if (advanced)
		lagging->back_step = 0;
	if (progress->next_index < first)
		lagging->active = true;
	else if (progress->match_index + 1 >= first)
		lagging->active = false;
}

/* Returns the index at which to look for agreement with the follower's log
 * next.
 *
 * We do not know the terms of our entries that are only on the disk. So the
 * search cannot skip a whole term, and each hint of the follower may go back by
 * just one entry. Doubling the step finds the point of agreement with few disk
 * reads.
 */
uint64_t lagging_probe(struct progress *progress, uint64_t refused,
		       uint64_t hint)
{
	if (hint == 0 || hint + 1 < refused)
		return hint;
	const uint64_t step = MIN(progress->lagging.back_step, hint - 1);

	progress->lagging.back_step = 2 * step + 1;
	return hint - step;
}

/* Asks the host to read entries for this follower from the disk. Nothing is
 * read until an entry of this term is durable. Before that, the disk may still
 * hold entries that were truncated (D11). */
void lagging_recall(struct raft *raft, uint32_t to, struct progress *progress)
{
	if (progress->lagging.recalling ||
	    raft->durable_index <
		    MAX(raft->term_first_index, progress->next_index))
		return;
	CHECK(raft->recall_count < RAFT_PEERS_MAX);
	progress->lagging.recalling = true;
	raft->recalls[raft->recall_count++] = (struct raft_recall){
		.peer = to,
		.term = raft->term,
		.previous_index = progress->next_index - 1,
		.last_index = MIN(raft->commit_index, raft->durable_index),
	};
}

/* Computes the oldest entry that a member may need. For a member that has not
 * answered in this term, the previous needed_index is used. */
void lagging_find_needed(struct raft *raft)
{
	uint64_t needed = raft->commit_index;

	for (uint32_t i = 0; i < raft->members.count; i++) {
		const struct progress *p = &raft->peers[i].progress;

		if (i == raft->self_position)
			continue;
		if (p->match_index > 0 || p->lagging.active)
			needed = MIN(needed, MAX(p->match_index, 1));
		else
			needed = MIN(needed, raft->needed_index);
	}
	raft->needed_index = needed;
}

void lagging_view(const struct raft *raft, struct raft_view *view)
{
	const uint64_t first = log_first_index(&raft->log);

	view->needed_index = raft->needed_index;
	view->catchup_index = UINT64_MAX;
	view->first_bytes = raft->log.head;
	view->commit_bytes =
		raft->log.head +
		log_bytes_between(&raft->log, first,
				  MAX(raft->commit_index + 1, first));
	if (raft->leader != RAFT_NOBODY)
		view->budget = raft->role == RAFT_LEADER ? raft->own_budget
							 : raft->leader_budget;
	if (raft->role != RAFT_LEADER)
		return;
	for (uint32_t i = 0; i < raft->members.count; i++) {
		const struct peer *peer = &raft->peers[i];
		const struct progress *p = &peer->progress;
		const int64_t heard_ns = peer->heard_raw_ns - p->excused_ns;

		if (!p->lagging.active ||
		    raft->now.raw_ns - heard_ns > RAFT_CATCHUP_SILENCE_NS)
			continue;
		view->catchup_index = MIN(view->catchup_index, p->match_index);
		view->catchup_raw_ns =
			MAX(view->catchup_raw_ns, p->lagging.advanced_raw_ns);
	}
}
