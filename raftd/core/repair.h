/* Says how a node votes and answers after its disk has lost entries that it had
 * acknowledged, until its log is refilled (CTRL, FAST'18, in its simplest sound
 * form).
 *
 * The host kept the log up to the first damaged record and remembers the floor:
 * (index, term) of the last entry this node ever made durable. For Raft's
 * safety, a lost entry had only one job here: to keep candidates without that
 * entry from winning. The floor now does that job. So, while the durable log
 * ends before the floor in log order (term first, then index), this node
 *
 *	votes for nobody whose log ends before the floor,
 *	never stands, not even when told to (TIMEOUT_NOW),
 *	tells its leader with every answer what it really holds, so that its
 *	match index there goes back and the entries are sent again.
 *
 * Once the durable log reaches the floor, Raft's own rule is as strict as the
 * floor was, and the floor is cleared. CONSENSUS.md R-7 has the argument.
 */
#ifndef RAFTFS_RAFTD_CORE_REPAIR_H
#define RAFTFS_RAFTD_CORE_REPAIR_H

#include "raftd/core/raft.h"

struct progress;

/* Starts with the floor that the host has stored: the last entry that was
 * durable before the disk lost entries. Its index is 0 if nothing was lost. */
void repair_start(struct raft *raft, const struct raft_floor *floor);

bool repair_is_active(const struct raft *raft);

/* Returns true if this node has lost no entries, or if a candidate whose log
 * ends at this entry is at least as up to date as our log was before the loss.
 */
bool repair_allows_vote(const struct raft *raft, uint64_t last_index,
			uint64_t last_term);

/* Call it after every event. After the disk has lost entries, it ends the
 * repair once the durable log again reaches the entry that was its last before
 * the loss. */
void repair_advance(struct raft *raft);

/* While lost entries are still missing, adds to an answer how much of the log
 * this node still holds. */
void repair_tell(const struct raft *raft, struct raft_message *reply);

/* The leader lowers a follower's match index to what the follower still holds.
 * The commit index stays, because the follower votes as if it still held the
 * lost entries. */
void repair_hear(struct raft *raft, struct progress *progress,
		 const struct raft_message *reply);

#endif
