/* The present time on the cluster's timeline, as the nodes tell one another.
 *
 * A new leader must continue above the time that readers have seen (I13), also
 * when no entry was made for days and no clock page shows the timeline. So each
 * node keeps a reckoning: its own interval for that time (reckoning.h). The
 * interval comes from questions in Raft's own messages:
 *
 *	follower  vote or append reply: question n  ->  leader
 *		  <- each append: "at n it was at most H; now it is L"
 *	candidate vote request: question n  ->  voter
 *		  <- its reply: "it is between L and H"
 *
 * An answer stays true however late it comes. The asker adds to H the time
 * since it first sent n.
 */
#ifndef RAFTFS_RAFTD_CORE_PRESENT_H
#define RAFTFS_RAFTD_CORE_PRESENT_H

#include "raftd/core/reckoning.h"

struct peer;

struct present {
	struct raft_reckoning known;
	struct reckoning_rates rates;

	/* The number of this node's last question for the cluster time. */
	uint64_t question;
	uint64_t asked_term;
	int64_t asked_steady_ns;
	bool answered;
	bool disrupted; /* this node's clock was disrupted since it asked */

	/* The earliest raft_time.wall_ns of the voters in this election. It
	 * is stored as an offset from our steady clock (raw time plus suspended
	 * time), so that it stays valid as time passes. */
	int64_t least_wall_ns;
	/* On the leader: true once a quorum knows an interval for this leader's
	 * time. Only then may readers see that time (I14). */
	bool shown;
};

/* A peer's last question for the cluster time to this leader or candidate. */
struct present_asker {
	/* The number of the question; 0 before the first one. */
	uint64_t question;
	int64_t heard_raw_ns;
	/* The last term in which the peer reported that it has a lower and an
	 * upper limit for the leader's time. */
	uint64_t knows_term;
};

/* Restores what the previous run and the log say about cluster time. Call it at
 * the start, after the log was loaded. */
void present_load(struct raft *raft, const struct raft_restart *restart);
/* Updates the interval for cluster time from raft->now; call it at the start of
 * each step. `disrupted` says that this node's clock may have jumped, and
 * `slept` that the cause was a suspend. */
void present_take_now(struct raft *raft, bool disrupted, bool slept);
/* Records that cluster time has reached this stamp. */
void present_take_stamp(struct raft *raft, struct raft_stamp stamp);

/* Call it before a candidate or precandidate sends its requests. */
void present_begin_campaign(struct raft *raft);
/* Puts this node's question for the cluster time into a vote request, a vote or
 * an append reply. */
void present_ask(struct raft *raft, struct raft_message *m);
/* Put the answer to a peer's question into the reply to its vote request, or
 * into an append. */
void present_answer_candidate(const struct raft *raft,
			      const struct raft_message *request,
			      struct raft_message *reply);
void present_answer_follower(struct raft *raft, struct raft_message *append);
/* These three take a question for the time, or an answer, from a message. Call
 * present_hear_follower() for a vote or an append reply of this term,
 * present_hear_voter() for a granted vote or pre-vote, and
 * present_hear_leader() for an append of the leader. */
void present_hear_follower(struct raft *raft, const struct raft_message *m);
void present_hear_voter(struct raft *raft, const struct raft_message *m);
void present_hear_leader(struct raft *raft, const struct raft_message *m);

/* Call it on a new leader. Returns the earliest cluster time from which this
 * leader may continue counting. */
int64_t present_start_ns(const struct raft *raft);
/* Call it when this new leader has begun its own time scale (raft->timeline).
 * From then on, its own clock defines cluster time, so this node knows that
 * time exactly. */
void present_carry(struct raft *raft);

#endif
