/* The lease setting: how long leases last is part of the log (CONSENSUS.md I8).
 *
 * The lease duration D of an entry is that of the newest RAFT_ENTRY_LEASE at or
 * before the entry. So all nodes agree on D, whatever their configurations say.
 * Without such an entry, D is 0 and there are no leases.
 *
 * A node's configuration says only what the node proposes as a leader. A leader
 * that finds another value in its log appends its own, once an entry of its
 * term and the previous setting are committed. So nodes never compete:
 * followers propose nothing, and a leader proposes once.
 *
 * The lease of an earlier entry with a longer D may outlast those of all later
 * entries. So each setting has past_ns: the longest D of any earlier entry
 * whose lease might still have lasted when the setting was made. It is then
 * enough to judge two entries. The last entry stands for all entries since the
 * setting, and the setting stands for all before it.
 */
#include "raftd/core/internal.h"

#include "common/check.h"
#include "common/units.h"

/* ---- the lease setting in the log ---- */

/* Returns the lease duration and the records of leadership changes (hand-overs)
 * that are in force at the log entry `index`. The index must not be below the
 * snapshot's index. */
static struct raft_window look_up(const struct raft *raft, uint64_t index)
{
	struct raft_window window = raft->window_base;

	for (uint64_t i = raft->snapshot.index + 1; i <= index; i++)
		window_take(&window, log_at(&raft->log, i));
	return window;
}

bool raft_window_at(const struct raft *raft, uint64_t index,
		    struct raft_window *window)
{
	if (index < raft->snapshot.index || index > log_last_index(&raft->log))
		return false;
	*window = look_up(raft, index);
	return true;
}

struct raft_lease setting_at(const struct raft *raft, uint64_t index)
{
	if (index >= raft->window.lease.index)
		return raft->window.lease;
	if (index >= raft->lease_before.index)
		return raft->lease_before;
	return look_up(raft, index).lease;
}

static void load(struct raft *raft)
{
	uint64_t newest;

	raft->window_index = log_last_index(&raft->log);
	raft->window = look_up(raft, raft->window_index);
	newest = raft->window.lease.index;
	raft->lease_before = newest > raft->snapshot.index
				     ? look_up(raft, newest - 1).lease
				     : raft->window.lease;
	raft->clock.window = &raft->window;
}

static void rebase(struct raft *raft, const struct raft_window *base)
{
	raft->window_base = base ? *base : (struct raft_window){ 0 };
	load(raft);
}

void setting_load(struct raft *raft, const struct raft_window *at_base)
{
	raft->lease_wanted_ns = raft->config.lease_ns;
	rebase(raft, at_base);
}

static void tell_story(const struct raft *raft)
{
	const struct raft_lease *lease = &raft->window.lease;

	if (lease->duration_ns == 0)
		raft_story(raft, "leases are off from entry %llu on",
			   (unsigned long long)lease->index);
	else
		raft_story(raft, "leases last %lld ms from entry %llu on",
			   (long long)(lease->duration_ns / NS_PER_MS),
			   (unsigned long long)lease->index);
}

void setting_appended(struct raft *raft, const struct raft_entry *entry)
{
	struct raft_lease before = raft->window.lease;

	if (!window_take(&raft->window, entry))
		return;
	raft->window_index = entry->index;
	if (entry->kind == RAFT_ENTRY_LEASE) {
		raft->lease_before = before;
		tell_story(raft);
	}
}

void setting_truncated(struct raft *raft)
{
	uint64_t newest = raft->window.lease.index;

	if (raft->window_index <= log_last_index(&raft->log))
		return;
	load(raft);
	if (raft->window.lease.index != newest)
		tell_story(raft);
}

void setting_rebased(struct raft *raft, const struct raft_window *base)
{
	rebase(raft, base);
}

void setting_compacted(struct raft *raft, uint64_t index)
{
	CHECK(raft_window_at(raft, index, &raft->window_base));
}

bool setting_makes_sense(const struct raft_entry *entry)
{
	struct raft_lease lease;

	return raft_lease_decode(entry->data, entry->bytes, &lease) ==
	       RFS_ERR_OK;
}

/* ---- when leases are over ---- */

/* Returns the stamp and the time of receipt of the entry at `index`, for
 * judging its age. If the entry is no longer in memory, the time of receipt is
 * that of the last entry that was dropped from memory. */
static struct lease_entry entry_at(const struct raft *raft, uint64_t index,
				   struct raft_stamp stamp)
{
	uint64_t held = index > raft->log.base.index ? index
						     : raft->log.base.index;

	return (struct lease_entry){
		.stamp = stamp,
		.received_raw_ns = log_received_raw_ns(&raft->log, held),
	};
}

static int64_t over_from(const struct raft *raft, uint64_t index,
			 struct raft_stamp stamp, int64_t duration_ns)
{
	struct lease_entry entry = entry_at(raft, index, stamp);

	if (duration_ns == 0)
		return raft->now.raw_ns;
	return lease_older_from(&raft->clock, &entry, duration_ns,
				raft->now.raw_ns);
}

static int64_t past_over_from(const struct raft *raft,
			      const struct raft_lease *lease)
{
	return over_from(raft, lease->index, lease->stamp, lease->past_ns);
}

static int64_t present_over_from(const struct raft *raft,
				 const struct raft_lease *lease, uint64_t last)
{
	int64_t entry_ns = over_from(raft, last, log_stamp_at(&raft->log, last),
				     lease->duration_ns);
	int64_t promise_ns = renewal_over_from(raft, lease->duration_ns);

	return entry_ns > promise_ns ? entry_ns : promise_ns;
}

int64_t setting_over_from(const struct raft *raft, uint64_t last)
{
	struct raft_lease lease = setting_at(raft, last);
	int64_t present_ns = present_over_from(raft, &lease, last);
	int64_t past_ns = past_over_from(raft, &lease);

	return present_ns > past_ns ? present_ns : past_ns;
}

int64_t setting_outlasting_ns(const struct raft *raft)
{
	const struct raft_lease *lease = &raft->window.lease;
	uint64_t last = log_last_index(&raft->log);
	int64_t now_ns = raft->now.raw_ns;
	int64_t longest_ns = 0;

	if (past_over_from(raft, lease) > now_ns)
		longest_ns = lease->past_ns;
	if (lease->duration_ns > longest_ns &&
	    present_over_from(raft, lease, last) > now_ns)
		longest_ns = lease->duration_ns;
	return longest_ns;
}

/* ---- the duration that this node wants ---- */

void setting_want(struct raft *raft, int64_t lease_ns)
{
	CHECK(lease_ns >= 0);
	raft->lease_wanted_ns = lease_ns;
}
