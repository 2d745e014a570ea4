/* Judges a slow majority: does it still answer, and does it come closer to the
 * next commit? Both only affect availability (U-11). */
#include "raftd/core/internal.h"

#include <sys/param.h>

#include "common/units.h"

/* The leader waits this many election timeouts for answers. That is longer than
 * followers wait, so that an answer or two may be late. */
#define MAJORITY_SILENCE_TIMEOUTS 3
#define MAJORITY_BACKLOG_BYTES	  (128 * KIB)
#define MAJORITY_LATE_NS	  (500 * NS_PER_MS)
/* A follower counts as catching up for this long after its last progress. TCP
 * may pause for some seconds on a full link. */
#define MAJORITY_STALL_NS (10 * NS_PER_SEC)

/* raw_ns has one time for each member, in the order of raft->members. Returns
 * the latest time T such that a quorum of the members has a time of at least T.
 */
static int64_t reached_ns(const struct raft *raft,
			  const int64_t raw_ns[RAFT_NODES_MAX])
{
	uint64_t ordered[RAFT_NODES_MAX];

	for (uint32_t i = 0; i < raft->members.count; i++)
		ordered[i] = (uint64_t)MAX(raw_ns[i], 0);
	return (int64_t)members_reached(&raft->members, ordered);
}

/* ---- check-quorum ---- */

/* Returns true if another voter was already gone when this peer last
 * answered. */
static bool outlasts_a_voter(const struct raft *raft, const struct peer *peer,
			     int64_t usual_ns)
{
	for (uint32_t i = 0; i < raft->members.count; i++) {
		const struct peer *other = &raft->peers[i];

		if (other != peer && i != raft->self_position &&
		    members_votes(&raft->members, i) &&
		    (other->lost || other->progress.acked_round == 0 ||
		     peer->heard_raw_ns - other->heard_raw_ns > usual_ns))
			return true;
	}
	return false;
}

static bool has_backlog(const struct raft *raft, const struct progress *p)
{
	const uint64_t next = p->match_index + 1;

	return next <= raft->commit_index &&
	       (next < log_first_index(&raft->log) ||
		log_bytes_between(&raft->log, next, raft->commit_index + 1) >=
			MAJORITY_BACKLOG_BYTES);
}

/* Returns how long a peer may be silent before the leader stops counting it
 * towards its quorum (check-quorum).
 *
 * The usual limit, usual_ns, is computed from the fastest peers. It is too
 * short for a peer on a slow link, whose queue delays and drops packets. So a
 * peer gets more time in two cases. One is that another voter is gone, because
 * that may have been the fast one. The other is that the peer lacks many
 * entries, which reveals a slow link earlier than the round-trip times do.
 */
static int64_t silence_limit_ns(const struct raft *raft,
				const struct peer *peer, int64_t usual_ns)
{
	const int64_t most_ns = raft->config.election_timeout_max_ns;

	if (!peer->lost && (has_backlog(raft, &peer->progress) ||
			    outlasts_a_voter(raft, peer, usual_ns)))
		return MAX(usual_ns, most_ns);
	return MAX(usual_ns, MIN(rtt_silence_ns(peer), most_ns));
}

int64_t majority_deadline_ns(const struct raft *raft)
{
	const int64_t usual_ns =
		MAJORITY_SILENCE_TIMEOUTS * rtt_election_timeout_ns(raft);
	int64_t until_ns[RAFT_NODES_MAX];

	if (members_is_alone(&raft->members, raft->config.self))
		return RAFT_NEVER;
	for (uint32_t i = 0; i < raft->members.count; i++) {
		const struct peer *peer = &raft->peers[i];

		until_ns[i] = i == raft->self_position
				      ? RAFT_NEVER
				      : peer->heard_raw_ns +
						silence_limit_ns(raft, peer,
								 usual_ns);
	}
	return reached_ns(raft, until_ns);
}

/* ---- progress ---- */

/* Call it when a follower's match index rises, to record that as progress. The
 * first answer of a term is no progress: it only says where the follower
 * stands. */
void majority_hear_match(struct raft *raft, struct progress *progress)
{
	if (progress->match_index > 0)
		progress->moved_raw_ns = raft->now.raw_ns;
	progress->moved_bytes = 0;
}

/* Records a peer's progress within a long transfer. `bytes` counts what the
 * peer has received of a snapshot, or of entries that it has not stored yet.
 * Only a new maximum is progress, so a transfer that fails and begins again is
 * not. */
void majority_hear_snapshot(struct raft *raft, uint32_t peer, uint64_t bytes)
{
	struct peer *to = peer_find(raft, peer);

	if (!to || raft->role != RAFT_LEADER ||
	    bytes <= to->progress.moved_bytes)
		return;
	to->progress.moved_bytes = bytes;
	to->progress.moved_raw_ns = raft->now.raw_ns;
}

static bool leader_catches_up(const struct raft *raft)
{
	const uint64_t next =
		MAX(raft->commit_index + 1, raft->term_first_index);
	const int64_t now_ns = raft->now.raw_ns;
	int64_t moved_ns[RAFT_NODES_MAX];

	if (next > log_last_index(&raft->log) ||
	    now_ns - log_received_raw_ns(&raft->log, next) < MAJORITY_LATE_NS)
		return false;
	for (uint32_t i = 0; i < raft->members.count; i++) {
		const struct progress *p = &raft->peers[i].progress;

		if (i == raft->self_position)
			moved_ns[i] = raft->durable_index >= next ? now_ns : 0;
		else
			moved_ns[i] = p->match_index >= next ? now_ns
							     : p->moved_raw_ns;
	}
	const int64_t quorum_ns = reached_ns(raft, moved_ns);

	return quorum_ns > 0 && now_ns - quorum_ns < MAJORITY_STALL_NS;
}

bool majority_catches_up(const struct raft *raft)
{
	if (raft->role == RAFT_LEADER)
		return leader_catches_up(raft);
	return raft->leader != RAFT_NOBODY && raft->leader_catches_up;
}
