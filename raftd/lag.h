/* Estimates how long each follower and this node's storaged need to catch up,
 * and measures for how long no read was possible (E8). The same estimates give
 * the log's budget: how many bytes a second each node may append, so that a
 * witness keeps up (N10). This module sends nothing, so an idle cluster stays
 * idle.
 *
 * The time to catch up is the committed bytes that a node lacks, divided by the
 * rate at which it has taken bytes while it lacked some. Future writes are not
 * counted, because after another node's failure they would wait for this node.
 *
 * Pure: no I/O, no clock.
 */
#ifndef RAFTFS_RAFTD_LAG_H
#define RAFTFS_RAFTD_LAG_H

#include "control.pb-c.h"
#include "raftd/core/raft.h"

#define LAG_MARKS_MAX 256

/* The inputs that struct raft_view does not have. */
struct lag_facts {
	uint64_t applied_index;
	/* True if storaged has applied entries that the leader's log is not
	 * known to contain. Reads are then refused. */
	bool in_doubt;
	/* How many requests for a read index were granted, and refused, since
	 * the start. */
	uint64_t reads_granted;
	uint64_t reads_refused;
	uint64_t base_bytes; /* about the size of a snapshot */
	/* The bytes of a snapshot that each peer of the view has received. */
	uint64_t base_sent_bytes[RAFT_PEERS_MAX];
	/* For each peer in struct raft_view, the total bytes that TCP has
	 * delivered to it while more entries were waiting. Idle periods are
	 * left out, so the growth of this count shows the link's rate. */
	uint64_t carried_bytes[RAFT_PEERS_MAX];
};

/* The progress of one consumer of the log: a follower, or this node's storaged.
 */
struct lag_gauge {
	int64_t lag_ns; /* the time to catch up; 0 if nothing is lacking */
	/* The time since the consumer last made progress. lag_ns includes
	 * it. */
	int64_t stalled_ns;
	uint64_t behind_bytes;
	uint64_t bytes_per_sec; /* the consumer's rate; 0 if not measured */
	/* True if the node is a witness (a member without file data) that is
	 * silent or too far behind. Writers are normally slowed down so that a
	 * witness keeps up. They are not slowed down for a witness that is
	 * away. */
	bool is_away;
	/* The bytes that the node's host has received since the node last
	 * stored an entry. They count as progress, because a large entry takes
	 * many seconds on a thin link. */
	uint64_t arrived_bytes;

	uint32_t node;
	uint64_t index, base_sent_bytes; /* as of the last lag_note() */
	/* Raw time at which the consumer last made progress, or lacked
	 * nothing. */
	int64_t moved_raw_ns;
	/* The time over which bytes_per_sec is averaged; 0 if that rate is only
	 * a lower bound. */
	int64_t measured_ns;
	/* Catching up is measured in stages. The goal of a stage is to take all
	 * the bytes that the consumer lacked when the stage began, at
	 * goal_raw_ns. goal_bytes is what is left of them. */
	uint64_t goal_bytes;
	int64_t goal_raw_ns;
	/* Raw time at which the consumer was last up to date: it lacked
	 * nothing, or finished a stage within a second. */
	int64_t current_raw_ns;
	/* How many calls of lag_note() have seen the consumer make progress
	 * since it was last up to date (current_raw_ns). */
	uint64_t step_count;
	/* True if it has made no progress for 5 s since then. */
	bool has_stalled;
};

/* All zero at first. */
struct lag {
	struct lag_facts facts;
	uint64_t term;
	/* Samples of the log's total payload bytes at earlier commit indexes,
	 * ascending. They give the size of entries that are no longer in
	 * memory. */
	struct lag_mark {
		uint64_t index, bytes;
	} marks[LAG_MARKS_MAX];
	uint32_t mark_count;
	struct lag_gauge applied;
	/* in the order of the view's peers */
	struct lag_gauge peers[RAFT_PEERS_MAX];
	/* The limit on log traffic, to be passed on by RAFT_EV_BUDGET. */
	struct raft_budget budget;
	/* Raw time since which there is no leader, or facts.in_doubt is true; 0
	 * if neither is the case. */
	int64_t unable_raw_ns;
	/* Raw times of the first and the last refusal in the present series of
	 * refused reads; 0 if there is no such series. */
	int64_t first_refusal_raw_ns, last_refusal_raw_ns;
	int64_t unread_ns; /* for how long no read has been possible */
};

/* Note the present state. Call it several times a second. Returns true if
 * lag->budget has changed. */
bool lag_note(struct lag *lag, const struct raft_view *view,
	      const struct lag_facts *facts, int64_t now_raw_ns);

/* Fills in the fields of a follower's status that concern its lag. */
void lag_describe(const struct lag_gauge *gauge, DistributedFs__RaftPeer *peer);

#endif
