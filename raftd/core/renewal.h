/* Renews the leader's lease in memory (CONSENSUS.md, G7 to G11).
 *
 *	leader -> follower	APPEND {the lease's new end}
 *	follower -> leader	APPEND_REPLY {the same}: its promise
 *	voter -> candidate	VOTE_REPLY {age of its last promise}
 *
 * The lease's end is on the leader's raw clock; a follower only repeats the
 * value. That answer is the follower's promise. Before its first commit, a new
 * leader waits until its voters' promises are older than the lease duration D,
 * as it does for inherited entries.
 */
#ifndef RAFTFS_RAFTD_CORE_RENEWAL_H
#define RAFTFS_RAFTD_CORE_RENEWAL_H

#include "raftd/core/raft.h"

struct progress;

struct renewal {
	/* Raw time of the latest promise that this node, or a node that voted
	 * for it, may have given. */
	int64_t promised_raw_ns;
	/* on a follower: the lease end that it last heard */
	int64_t echo_ns;
	/* on the leader: the lease end that it last asked for */
	int64_t asked_raw_ns;
	/* on the leader: the lease end that a quorum has repeated */
	int64_t until_raw_ns;
};

/* These functions are for the leader. */
void renewal_start_leading(struct raft *raft);
/* Returns true if the followers' answers (promises) can renew the lease, so
 * that no log entry is needed. */
bool renewal_is_possible(const struct raft *raft);
void renewal_ask(struct raft *raft);
void renewal_tell_follower(const struct raft *raft,
			   struct raft_message *append);
void renewal_hear_follower(struct raft *raft, struct progress *progress,
			   const struct raft_message *reply);
/*
 * Returns the raw time at which a lease of this duration is surely over, if the
 * latest known answer of a follower (promised_raw_ns) has renewed it.
 */
int64_t renewal_over_from(const struct raft *raft, int64_t duration_ns);

/* A follower calls this for each append. Returns true if the append asks to
 * renew the lease. The follower must then answer at once; that answer is its
 * promise. */
bool renewal_hear_leader(struct raft *raft, const struct raft_message *append);
/* Call it at the start, and when the clock was disrupted. The age of the last
 * promise is then unknown, so this node assumes that it promised just now
 * (G9). */
void renewal_assume_promise(struct raft *raft);

/*
 * These three make a new leader wait for a lease that its voters have helped to
 * renew. renewal_allows_vote() returns false if such a lease may still last,
 * and the candidate's release would not wait for it.
 */
bool renewal_allows_vote(const struct raft *raft,
			 const struct raft_message *vote);
void renewal_tell_candidate(const struct raft *raft,
			    struct raft_message *reply);
void renewal_hear_voter(struct raft *raft, const struct raft_message *reply);

#endif
