/* The present time on the cluster's timeline, as the nodes tell one another.
 *
 * A new leader must continue above the time that readers have seen (I13), also
 * when no entry was made for days and no clock page shows the timeline. So each
 * node keeps a reckoning (reckoning.h), from questions that ride on Raft's own
 * messages:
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
	int64_t wall_lead_ns; /* see struct raft_memo */

	/* This node's last question. */
	uint64_t question;
	uint64_t asked_term;
	int64_t asked_steady_ns;
	bool answered;
	bool disrupted; /* this node's clock, since it asked */

	int64_t wall_ns[RAFT_NODES_MAX]; /* voters' guesses less our steady
					  * clock, in this campaign */
	uint32_t wall_count;
	int64_t guessed_ns; /* leader: wall clocks added this to its start */
	bool shown;	    /* leader: readers may see its timeline (I14) */
};

/* A peer's last question to this leader or candidate. */
struct present_asker {
	uint64_t question; /* 0: its version asks none */
	int64_t heard_raw_ns;
	uint64_t knows_term; /* it can bound the timeline of that term */
};

/* After the log was loaded. */
void present_load(struct raft *raft, const struct raft_restart *restart);
/* Each step begins with this. slept: the disruption was a suspend. */
void present_take_now(struct raft *raft, bool disrupted, bool slept);
/* Cluster time has reached this stamp. */
void present_take_stamp(struct raft *raft, struct raft_stamp stamp);

/* A candidate or precandidate is about to send its requests. */
void present_begin_campaign(struct raft *raft);
/* Put this node's question into a vote request, a vote or an append reply. */
void present_ask(struct raft *raft, struct raft_message *m);
/* Answer in the reply to a vote request; in an append. */
void present_answer_candidate(const struct raft *raft,
			      const struct raft_message *request,
			      struct raft_message *reply);
void present_answer_follower(struct raft *raft, struct raft_message *append);
/* A vote or an append reply of this term; a granted vote or pre-vote; an append
 * of the leader. */
void present_hear_follower(struct raft *raft, const struct raft_message *m);
void present_hear_voter(struct raft *raft, const struct raft_message *m);
void present_hear_leader(struct raft *raft, const struct raft_message *m);

/* The time at which the timeline of this node's new term must begin at least.
 */
int64_t present_start_ns(struct raft *raft);
/* raft->timeline has just been opened. */
void present_carry(struct raft *raft);

#endif
