/* Decides whether the leader may answer a read by its lease, without a message,
 * and until when. reads.c lists the rules. */
#include "raftd/core/internal.h"

#include "common/oscillator.h"

bool reads_own_term_committed(const struct raft *raft)
{
	return raft->commit_index >= raft->term_first_index;
}

uint64_t reads_limbo(const struct raft *raft)
{
	if (raft->role != RAFT_LEADER || reads_own_term_committed(raft) ||
	    raft->limbo_last_command <= raft->commit_index)
		return 0;
	return raft->limbo_last_command;
}

static bool reads_lease_possible(const struct raft *raft)
{
	return raft->role == RAFT_LEADER && raft->now.usable &&
	       raft->transfer_to == RAFT_NOBODY &&
	       raft->commit_index > raft->relinquished_index;
}

bool reads_lease_until(const struct raft *raft, int64_t *until_raw_ns)
{
	uint64_t commit = raft->commit_index;
	int64_t duration_ns =
		oscillator_least_ns(setting_at(raft, commit).duration_ns);
	int64_t until;

	if (duration_ns == 0 || !reads_lease_possible(raft))
		return false;

	struct lease_entry entry = {
		.stamp = log_stamp_at(&raft->log, commit),
		.received_raw_ns = log_received_raw_ns(&raft->log, commit),
	};

	if (reads_own_term_committed(raft))
		until = lease_own_until(entry.received_raw_ns, duration_ns);
	else if (!lease_inherited_until(&raft->clock, &entry, duration_ns,
					raft->now.raw_ns, &until))
		return false;
	if (until < raft->renewal.until_raw_ns)
		until = raft->renewal.until_raw_ns;
	until -= RAFT_SLEEP_UNSEEN_NS;
	if (until < raft->now.raw_ns)
		return false;
	*until_raw_ns = until;
	return true;
}

const char *reads_why_no_lease(const struct raft *raft)
{
	if (setting_at(raft, raft->commit_index).duration_ns == 0)
		return "leases are off";
	if (raft->role != RAFT_LEADER)
		return "no recent read on this node, or the leader grants no "
		       "lease";
	if (!raft->now.usable)
		return "no lease without cluster time";
	if (raft->transfer_to != RAFT_NOBODY)
		return "no lease while handing over";
	if (reads_limbo(raft) > 0)
		return "inherited commands are unsettled";
	if (raft->commit_index <= raft->relinquished_index)
		return "lease was given up";
	return "lease is over";
}
