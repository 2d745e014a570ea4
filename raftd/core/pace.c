/* When the leader sends new entries to a follower (SAFETY.md U-11).
 *
 * A batch of one entry costs a follower nearly as much as a batch of ten: its
 * wake-ups, a sync and an answer, which the leader must read. A follower is a
 * spare if it has no clients, and the other members form a quorum that is quick
 * and steady. A spare gets one batch every PACE_NS.
 *
 * An entry that follows a pause goes to all followers at once. Only timing
 * depends on this file: a commit needs the same answers as without it.
 */
#include "raftd/core/internal.h"

#include <sys/param.h>

#include "common/units.h"

#define PACE_NS (2 * NS_PER_MS)
/* A new entry, rather than the timer, should end the wait: only then does the
 * answer show how quick the follower is. */
#define PACE_MAX_NS (3 * NS_PER_MS)
/* A follower is no spare if it is this many times quicker than the quorum. */
#define PACE_QUICKER 2

/* Clients of that node wait for entries, or commits wait for its receipt. */
static bool has_clients(const struct raft *raft, const struct progress *p)
{
	return !p->idle || p->reader.until_raw_ns >= raft->now.raw_ns;
}

/* How long the member takes to make an entry durable. RAFT_NEVER: that is not
 * known, or it may well be more than PACE_NS. */
static int64_t steady_ns(const struct raft *raft, uint32_t at)
{
	const struct peer *peer = &raft->peers[at];
	const bool self = at == raft->self_position;
	const int64_t high_ns = rtt_high_ns(self ? &raft->disk : &peer->disk);

	if (high_ns == 0 || high_ns > PACE_NS ||
	    (!self && (peer->lost || peer->progress.state != PROGRESS_STREAM)))
		return RAFT_NEVER;
	return self ? fitness_disk_ns(raft) : fitness_peer_disk_ns(raft, at);
}

/* Do the other members of `set` commit about as quickly without this one? */
static bool can_spare(const struct raft *raft, uint32_t set, uint32_t at)
{
	const int64_t limit_ns =
		MIN(PACE_NS, PACE_QUICKER * raft->peers[at].disk.smoothed_ns);
	uint32_t quick = 0;

	for (uint32_t i = 0; i < raft->members.count; i++)
		if (i != at && set & 1u << i && steady_ns(raft, i) <= limit_ns)
			quick |= 1u << i;
	return members_is_quorum(&raft->members, quick);
}

/* MEMBERS_NONE: the set is empty. */
static uint32_t slowest(const struct raft *raft, uint32_t set)
{
	uint32_t found = MEMBERS_NONE;

	for (uint32_t i = 0; i < raft->members.count; i++)
		if (set & 1u << i &&
		    (found == MEMBERS_NONE ||
		     steady_ns(raft, i) >= steady_ns(raft, found)))
			found = i;
	return found;
}

uint32_t pace_spares(const struct raft *raft)
{
	uint32_t idle = 0, spares = 0, at;

	if (raft->transfer_to != RAFT_NOBODY)
		return 0;
	for (uint32_t i = 0; i < raft->members.count; i++)
		if (i != raft->self_position &&
		    !has_clients(raft, &raft->peers[i].progress))
			idle |= 1u << i;
	while ((at = slowest(raft, idle)) != MEMBERS_NONE) {
		idle &= ~(1u << at);
		if (can_spare(raft, ~spares, at))
			spares |= 1u << at;
	}
	return spares;
}

bool pace_awaits(const struct raft *raft, uint32_t spares, uint32_t at)
{
	return at < raft->members.count &&
	       !members_is_quorum(&raft->members, ~(spares | 1u << at));
}

bool pace_holds(struct raft *raft, uint32_t spares, uint32_t at)
{
	struct progress *p = &raft->peers[at].progress;
	const uint64_t last = log_last_index(&raft->log);
	const int64_t due_ns = p->batch_raw_ns + PACE_MAX_NS;

	if (p->next_index > last)
		return false;

	const bool spare = at < raft->members.count && spares & 1u << at;
	const bool fresh =
		log_received_raw_ns(&raft->log, last) == raft->now.raw_ns;

	if (spare && !p->round_due &&
	    log_at(&raft->log, last)->kind == RAFT_ENTRY_COMMAND &&
	    raft->now.raw_ns < (fresh ? p->batch_raw_ns + PACE_NS : due_ns)) {
		raft->pace_deadline_raw_ns =
			MIN(raft->pace_deadline_raw_ns, due_ns);
		raft->counters.entries_held += p->held_index != last;
		p->held_index = last;
		p->paced = true;
		return true;
	}
	p->batch_raw_ns = raft->now.raw_ns;
	return false;
}
