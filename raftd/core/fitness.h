/* Is this leader of use, and who would be a better one?
 *
 * A leader can be useless although its raft works: its log cannot grow, its
 * storaged is gone or hangs, its clock is of no use or contradicted by most of
 * the others, its disk is much slower than theirs, its links are bad
 * (link_map.h). It then hands over (thesis 3.10), with its lease given up, to
 * the best follower - never to one that is no better or has not answered in this
 * term. A witness yields to any data node that is of use, and gets the lead only
 * from one that is of none (STORAGE.md N7).
 *
 * Leadership must not circle where all nodes are slow. A storaged must hang
 * twice as long as the successor's did lately. A hand-over for a disk, a clock
 * or a link begins a pause, which the successor inherits and the next one
 * doubles.
 *
 * What is known of followers: their own word in every answer, and how long
 * they take to make entries durable, measured against this node's own disk by
 * the same clock and over the same entries. A follower is not timed from a
 * silence until it has caught up. All durations are raw (I12).
 */
#ifndef RAFTFS_RAFTD_CORE_FITNESS_H
#define RAFTFS_RAFTD_CORE_FITNESS_H

#include <stdint.h>

#include "raftd/core/raft.h"

struct raft;
struct peer;
struct fitness_disk;

/* The leader's knowledge of a follower, within one term. */
struct fitness_peer {
	bool answered;
	bool missed;		/* it lacks entries from its last silence */
	int64_t hung_ns;	/* its storaged's longest recent hang, or 0 */
	int64_t back_raw_ns;	/* the end of that silence */
	uint64_t untimed_index; /* entries up to here waited for no disk */
};

struct fitness {
	uint32_t host;		  /* RAFT_UNFIT_*: the host's word */
	uint32_t role;		  /* RAFT_UNFIT_WITNESS or 0 */
	uint32_t links;		  /* RAFT_UNFIT_LINK, RAFT_LINKS_GOOD or 0 */
	int64_t yield_until_raw_ns; /* 0: a leader was heard since it yielded */
	int64_t clock_lost_raw_ns; /* when it became unusable; 0: it is not */
	int64_t contradicted_raw_ns; /* following: when a stamp last was; 0 */
	uint32_t rank; /* following: our place in line, from 1; 0: not told */

	/* Hangs of this node's storaged, in any role. */
	int64_t hangs_raw_ns; /* when the host reported the latest */
	int64_t hung_ns;      /* the longest recent one that has ended */
	int64_t hung_raw_ns;  /* hung_ns fades from this time on */

	/* The pause after a hand-over that was not urgent. */
	int64_t pause_ns;	 /* its length */
	int64_t paused_raw_ns;	 /* its end */
	int64_t passed_pause_ns; /* the transfer under way begins this one */

	/* An operator forced a transfer: a slow disk or an unusable clock of
	 * the new leader is ignored, RAFT_UNFIT_HOST is not. */
	uint32_t forced;      /* leading: the transfer to this peer */
	uint64_t forced_term; /* leading in this term, for all of it; 0: none */

	/* Leading. */
	int64_t look_raw_ns;   /* when to look again */
	uint32_t reasons;      /* RAFT_UNFIT_*, as of the last look */
	int64_t since_raw_ns;  /* how long there is one without a break */
	int64_t again_raw_ns;  /* no hand-over before */
	struct raft_handed_over last;
};

void fitness_start_leading(struct raft *raft);

/* The host's word, as in RAFT_EV_HOST. */
void fitness_hear_host(struct raft *raft, uint32_t unfit);

/* What a follower reports of itself: RAFT_UNFIT_* and RAFT_CONTRADICTS. */
uint32_t fitness_condition(const struct raft *raft);
void fitness_tell(const struct raft *raft, struct raft_message *reply);

/* Follower: a stamp cannot be. */
void fitness_contradict(struct raft *raft);

/* Leader, for each answer of this term. The first goes before the peer's
 * heard_raw_ns changes, and the last before its match_index does. */
void fitness_note_contact(struct raft *raft, struct peer *peer);
void fitness_hear(struct raft *raft, struct peer *peer,
		  const struct raft_message *reply);
void fitness_note_match(struct raft *raft, struct peer *peer, uint64_t match);

/* An entry is durable now, on our disk or a follower's. */
void fitness_note_disk(const struct raft *raft, struct fitness_disk *disk,
		       uint64_t index);

/* Leader and successor begin the pause of a hand-over; 0: it has none. */
void fitness_pause(struct raft *raft, int64_t pause_ns);

/* How long entries appended now will take to be durable, as far as is known:
 * on average lately, and at least as long as one has been waiting already. */
int64_t fitness_disk_ns(const struct raft *raft);
int64_t fitness_peer_disk_ns(const struct raft *raft, uint32_t position);

/* Nobody took over. True: this leader goes on, and tries again soon. False: it
 * must step down, because a hand-over may never pass its links. */
bool fitness_kept(struct raft *raft);

/* No leader is heard. True: this node leaves the election to those with better
 * links. It does so only for a while, because its log may be needed. */
bool fitness_yields(struct raft *raft);

/* Leader, in every step: the node to hand over to now, or RAFT_NOBODY. */
uint32_t fitness_look(struct raft *raft);

/* Who should lead next; RAFT_NOBODY: nobody is alive and of use. */
uint32_t fitness_successor(const struct raft *raft);

/* First in line, even if unfit; RAFT_NOBODY: no other voter answers. */
uint32_t fitness_heir(const struct raft *raft);

/* A follower's place in line for the next election, from 1; 0: no voter. */
uint32_t fitness_rank(const struct raft *raft, uint32_t position);

#endif
