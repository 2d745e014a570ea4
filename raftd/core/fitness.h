/* Judges whether this node should keep leading, and which follower would lead
 * better.
 *
 * A leader can be useless although Raft works: its log cannot grow, its
 * storaged is gone or hangs, its clock is unusable or contradicted by most
 * other nodes, its disk is much slower than theirs, or its links are bad
 * (link_map.h). The leader then gives up its lease and hands over to the best
 * follower (thesis 3.10). It never chooses a follower that is no better or has
 * not answered in this term. A witness hands over to any fit data node. A data
 * node hands over to a witness only if its own log or storaged has failed
 * (STORAGE.md N7).
 *
 * Leadership must not circle when all nodes are slow. So a leader's storaged
 * must hang twice as long as the successor's storaged did lately. A hand-over
 * because of a disk, a clock or a link begins a pause without such hand-overs.
 * The successor inherits the pause, and the next hand-over doubles it.
 *
 * The leader knows two things about a follower: the condition that it reports
 * in every answer, and how long it takes to make entries durable. The leader
 * times its own disk by the same clock and over the same entries. After a
 * silence, a follower is not timed until it has caught up. All durations are on
 * the raw clock (I12).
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
	/* True while the follower lacks entries that were sent during its last
	 * silence. */
	bool missed;
	/* The length of the longest recent hang of the follower's storaged, or
	 * 0. */
	int64_t hung_ns;
	/* when the follower last answered after a silence */
	int64_t back_raw_ns;
	/* Entries up to this index do not count for the speed of the follower's
	 * disk, because the follower's silence delayed them. */
	uint64_t untimed_index;
};

struct fitness {
	uint32_t host;		  /* the RAFT_UNFIT_HOST bits, as reported */
	uint32_t role;		  /* RAFT_UNFIT_WITNESS or 0 */
	uint32_t links;		  /* RAFT_UNFIT_LINK, RAFT_LINKS_GOOD or 0 */
	/* Until this raw time, a node with bad links does not stand for
	 * election; 0 if it is not holding back. */
	int64_t yield_until_raw_ns;
	/* Raw time at which the cluster clock became unusable; 0 while it is
	 * usable. */
	int64_t clock_lost_raw_ns;
	/* Raw time at which this follower's clock last contradicted the
	 * timestamp of an entry; 0 if it never did. */
	int64_t contradicted_raw_ns;
	/* This follower's place in line for the next election, from 1; 0 if the
	 * leader has not told it. */
	uint32_t rank;

	/* The next three fields record when this node's storaged has hung. They
	 * are kept whether the node leads or follows. */
	int64_t hangs_raw_ns; /* when the host reported the latest hang */
	int64_t hung_ns;      /* length of the longest recent finished hang */
	int64_t hung_raw_ns;  /* hung_ns fades from this time on */

	/* After leadership was handed over for a reason that was not urgent,
	 * there is a pause. During it, only urgent reasons cause another
	 * hand-over. */
	int64_t pause_ns;	 /* the length of the pause */
	int64_t paused_raw_ns;	 /* the end of the pause */
	/* After a hand-over of leadership that is not urgent, further such
	 * hand-overs pause for a while. This is the length of that pause for
	 * the hand-over now under way, and is sent to the successor. It is 0 if
	 * the hand-over starts no pause. */
	int64_t passed_pause_ns;

	/* The target of a leadership transfer that an operator has forced, or
	 * RAFT_NOBODY. The target then keeps the lead despite a slow disk or an
	 * unusable clock, but not despite RAFT_UNFIT_HOST. */
	uint32_t forced;
	/* The term that this node leads because of a forced transfer; 0 if
	 * there is none. */
	uint64_t forced_term;

	/* These fields are used while this node leads. */
	int64_t look_raw_ns;   /* when fitness_look() next judges this leader */
	/* Why this node should not lead, as last judged: RAFT_UNFIT_* bits. */
	uint32_t reasons;
	/* Raw time since which a reason to hand over has lasted without a
	 * break. */
	int64_t since_raw_ns;
	int64_t again_raw_ns;  /* no hand-over begins before this time */
	struct raft_handed_over last;
};

void fitness_start_leading(struct raft *raft);

/* Takes the RAFT_UNFIT_* bits that the host reports by RAFT_EV_HOST. */
void fitness_hear_host(struct raft *raft, uint32_t unfit);

/* What a follower reports of itself: RAFT_UNFIT_* and RAFT_CONTRADICTS. */
uint32_t fitness_condition(const struct raft *raft);
void fitness_tell(const struct raft *raft, struct raft_message *reply);

/* A follower calls this when its clock proves the timestamp of a leader's entry
 * wrong. */
void fitness_contradict(struct raft *raft);

/* These three record what a follower's answer shows about its fitness. The
 * leader calls them for each answer of this term. Call fitness_note_contact()
 * before the peer's heard_raw_ns changes, and fitness_note_match() before its
 * match_index changes. */
void fitness_note_contact(struct raft *raft, struct peer *peer);
void fitness_hear(struct raft *raft, struct peer *peer,
		  const struct raft_message *reply);
void fitness_note_match(struct raft *raft, struct peer *peer, uint64_t match);

/* Records how long the entry at `index` took to become durable, on our disk or
 * on a follower's. */
void fitness_note_disk(const struct raft *raft, struct fitness_disk *disk,
		       uint64_t index);

/* Begins the pause during which only urgent reasons cause another hand-over of
 * leadership. Both the old leader and its successor call it. Does nothing if
 * pause_ns is 0. */
void fitness_pause(struct raft *raft, int64_t pause_ns);

/* Estimates how long an entry appended now will take to become durable, here or
 * on a peer. The estimate is the recent average, or the time that the oldest
 * entry has already waited, if that is longer. */
int64_t fitness_disk_ns(const struct raft *raft);
int64_t fitness_peer_disk_ns(const struct raft *raft, uint32_t position);

/* Call it when a hand-over of leadership has failed. Returns true if this node
 * keeps leading, and tries again soon. Returns false if it must step down
 * instead, because its network links are so bad that a hand-over may never
 * succeed. */
bool fitness_kept(struct raft *raft);

/* Call it when this node hears no leader. Returns true if the node should not
 * stand for election yet, so that a node with better network links can win. The
 * node holds back only for a while, because its log may be the only complete
 * one. */
bool fitness_yields(struct raft *raft);

/* The leader calls this in every step. Returns the node to hand over to now, or
 * RAFT_NOBODY. */
uint32_t fitness_look(struct raft *raft);

/* Returns the node that should lead next; RAFT_NOBODY if no other voter is
 * alive and fit. */
uint32_t fitness_successor(const struct raft *raft);

/* Returns the best successor that answers, even if that node is unfit;
 * RAFT_NOBODY if no other voter answers. */
uint32_t fitness_heir(const struct raft *raft);

/* Returns a follower's place in line for the next election, from 1; 0 if it is
 * no voter. */
uint32_t fitness_rank(const struct raft *raft, uint32_t position);

#endif
