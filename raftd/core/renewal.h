/* Renews the leader's lease in memory (CONSENSUS.md, G7 to G11).
 *
 *	leader -> follower	APPEND {the lease's new end}
 *	follower -> leader	APPEND_REPLY {the same}: its promise
 *	voter -> candidate	VOTE_REPLY {age of its last promise}
 *
 * The end is on the leader's raw clock; a follower only repeats it.
 * A new leader waits for its voters' promises as for inherited entries.
 */
#ifndef RAFTFS_RAFTD_CORE_RENEWAL_H
#define RAFTFS_RAFTD_CORE_RENEWAL_H

#include "raftd/core/raft.h"

struct progress;

struct renewal {
	/* No promise of this node or of its voters is later. */
	int64_t promised_raw_ns;
	int64_t echo_ns;      /* follower: the end that it last heard */
	int64_t asked_raw_ns; /* leader: the end that it last asked for */
	int64_t until_raw_ns; /* leader: the end that a quorum has repeated */
};

/* The leader. */
void renewal_start_leading(struct raft *raft);
bool renewal_is_possible(const struct raft *raft); /* without an entry */
void renewal_ask(struct raft *raft);
void renewal_tell_follower(const struct raft *raft,
			   struct raft_message *append);
void renewal_hear_follower(struct raft *raft, struct progress *progress,
			   const struct raft_message *reply);
/* The raw instant from which no known promise supports a lease of this D. */
int64_t renewal_over_from(const struct raft *raft, int64_t duration_ns);

/* The follower. True: the leader waits for an answer. */
bool renewal_hear_leader(struct raft *raft, const struct raft_message *append);
/* A start or a disrupted clock hides the age of the last promise (G9). */
void renewal_assume_promise(struct raft *raft);

/* Elections. */
bool renewal_allows_vote(const struct raft *raft,
			 const struct raft_message *vote);
void renewal_tell_candidate(const struct raft *raft,
			    struct raft_message *reply);
void renewal_hear_voter(struct raft *raft, const struct raft_message *reply);

#endif
