/* Recognises the traces of a disk that was put back to an earlier image (E7).
 *
 * Such a node has forgotten entries and votes, and does not know it. By itself,
 * that only leaves its log shorter than it has acknowledged. Together with
 * nodes that lag, the node can elect a leader that lacks committed entries,
 * even in a term that already had a leader. One index and term can then name
 * two different entries, so stamps are compared too: two leaders do not choose
 * the same nanosecond.
 */
#include "raftd/core/internal.h"

#include <sys/param.h>

#include "common/check.h"

bool raft_entries_clash(const struct raft_snapshot_meta *a,
			const struct raft_snapshot_meta *b)
{
	const struct raft_snapshot_meta *first = a->index <= b->index ? a : b;
	const struct raft_snapshot_meta *second = first == a ? b : a;
	const bool stamped = a->stamp.ts_ns != 0 && b->stamp.ts_ns != 0;

	if (first->index == 0)
		return false;
	if (a->index == b->index)
		return a->term != b->term ||
		       (stamped && a->stamp.ts_ns != b->stamp.ts_ns);
	/* Along one log, terms never fall and stamps strictly rise (I4). */
	return first->term > second->term ||
	       (stamped && first->stamp.ts_ns >= second->stamp.ts_ns);
}

/* Returns true if `entry` cannot be in the same log as our entries up to
 * `last`. */
static bool going_back_clashes(const struct raft *raft, uint64_t last,
			       const struct raft_snapshot_meta *entry)
{
	const uint64_t index =
		MAX(MIN(entry->index, last), raft->log.base.index);
	const struct raft_snapshot_meta nearest = {
		.index = index,
		.term = log_term_at(&raft->log, index),
		.stamp = log_stamp_at(&raft->log, index),
	};

	return raft_entries_clash(&nearest, entry);
}

bool raft_log_clashes(const struct raft *raft,
		      const struct raft_snapshot_meta *entry)
{
	return going_back_clashes(raft, log_last_index(&raft->log), entry);
}

enum raft_proof raft_prove_applied(const struct raft *raft,
				   const struct raft_snapshot_meta *entry)
{
	const bool leads = raft->role == RAFT_LEADER;
	const uint64_t known =
		leads ? log_last_index(&raft->log)
		      : MAX(raft->commit_index, raft->verified_index);

	if (going_back_clashes(raft, known, entry))
		return RAFT_PROOF_CONTRADICTED;
	if (entry->index <= raft->commit_index)
		return RAFT_PROOF_COMMITTED;
	if (entry->index <= known)
		return RAFT_PROOF_HELD;
	/* The entry lies beyond the known part of our log. On a leader that is
	 * a contradiction, because a leader has every entry that was applied
	 * anywhere. */
	return leads ? RAFT_PROOF_CONTRADICTED : RAFT_PROOF_NONE;
}

bool going_back_contradicts(struct raft *raft,
			    const struct raft_snapshot_meta *entry,
			    uint64_t leader_commit)
{
	CHECK(raft->role == RAFT_FOLLOWER);
	if (!going_back_clashes(raft, raft->commit_index, entry))
		return false;
	raft_story(raft, "entry %llu of %u contradicts what is committed here",
		   (unsigned long long)entry->index, raft->leader);
	raft->counters.messages_dropped++;
	raft->contradicted_floor =
		(struct raft_floor){MAX(leader_commit, 1), raft->term};
	return true;
}

/* Handles a follower's refusal of an append. If the follower has lost entries
 * that it had acknowledged, this resets its match index.
 *
 * The refusal could also be an old message that was delayed or repeated. So it
 * counts only if its round number is above match_round. The leader began such a
 * round after the acknowledgement had arrived.
 */
void going_back_hear_refusal(struct raft *raft, struct peer *peer,
			     const struct raft_message *reply)
{
	struct progress *p = &peer->progress;
	const uint64_t held = reply->append_reply.hint_index;

	if (held >= p->match_index ||
	    reply->append_reply.round <= p->match_round)
		return;
	raft_story(raft, "%u went back  holds %llu at most, acknowledged %llu",
		   peer->id, (unsigned long long)held,
		   (unsigned long long)p->match_index);
	peer->went_back = (struct raft_went_back){
		.acknowledged_index = p->match_index,
		.held_index = held,
		.raw_ns = raft->now.raw_ns,
	};
	/* Start from 0, not from `held`: the follower's remaining entries may
	 * come from an earlier leader. */
	p->match_index = 0;
}
