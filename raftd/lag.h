/* Estimates how long each follower and this node's storaged need to catch up,
 * and measures for how long no read was possible (E8). The same estimates give
 * the budget of the log beside a witness (N10). It sends nothing, so an idle
 * cluster stays idle.
 *
 * The time to catch up is the committed bytes that a node lacks, divided by the
 * rate at which it has taken bytes while it lacked some. New writes are not
 * counted: after a failure they would wait for this node.
 *
 * Pure: no I/O, no clock.
 */
#ifndef RAFTFS_RAFTD_LAG_H
#define RAFTFS_RAFTD_LAG_H

#include "control.pb-c.h"
#include "raftd/core/raft.h"

#define LAG_MARKS_MAX 256

/* The host's part of the state. */
struct lag_facts {
	uint64_t applied_index;
	bool in_doubt;		/* storage_is_in_doubt() */
	uint64_t reads_granted; /* requests for a read index, since the start */
	uint64_t reads_refused;
	uint64_t base_bytes; /* about the size of a snapshot */
	/* The part of one that each peer of the view has received. */
	uint64_t base_sent_bytes[RAFT_PEERS_MAX];
	/* peers_carried_bytes() of each peer of the view. */
	uint64_t carried_bytes[RAFT_PEERS_MAX];
};

/* The progress of one consumer of the log. */
struct lag_gauge {
	int64_t lag_ns;	    /* the time to catch up; 0: it lacks nothing */
	int64_t stalled_ns; /* it has taken nothing for so long; part of lag_ns
			     */
	uint64_t behind_bytes;
	uint64_t bytes_per_sec; /* 0: not measured */
	bool is_away;		/* a witness for which no writer is slowed */
	/* The node's host has received so much since the node last stored an
	 * entry. A large entry takes many seconds on a thin link. */
	uint64_t arrived_bytes;

	uint32_t node;
	uint64_t index, base_sent_bytes; /* at the last note */
	int64_t moved_raw_ns; /* it last took something, or lacked nothing */
	int64_t measured_ns; /* the weight of bytes_per_sec; 0: a lower bound */
	/* The goal is what the node lacked when it reached its previous one. */
	uint64_t goal_bytes;
	int64_t goal_raw_ns;
	int64_t current_raw_ns; /* it last reached a goal promptly */
	uint64_t step_count;	/* notes with progress since then */
};

/* All zero at first. */
struct lag {
	struct lag_facts facts;
	uint64_t term;
	/* The size of the log at earlier commits, ascending. Entries that have
	 * left the memory have no other record of it. */
	struct lag_mark {
		uint64_t index, bytes;
	} marks[LAG_MARKS_MAX];
	uint32_t mark_count;
	struct lag_gauge applied;
	struct lag_gauge peers[RAFT_PEERS_MAX]; /* as in the view */
	struct raft_budget budget;		/* for RAFT_EV_BUDGET */
	int64_t unable_raw_ns; /* no leader, or in doubt, since; 0: not so */
	int64_t first_refusal_raw_ns, last_refusal_raw_ns; /* in a row; or 0 */
	int64_t unread_ns; /* no read was possible for so long */
};

/* Note the present state. Call it several times a second. Returns true if
 * lag->budget has changed. */
bool lag_note(struct lag *lag, const struct raft_view *view,
	      const struct lag_facts *facts, int64_t now_raw_ns);

/* Fills in the fields of a follower's status that concern its lag. */
void lag_describe(const struct lag_gauge *gauge, DistributedFs__RaftPeer *peer);

#endif
