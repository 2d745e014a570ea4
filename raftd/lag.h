/* Measures for how long a node has not applied committed entries, or has not
 * been able to answer reads (E8). It sends nothing, so an idle cluster stays
 * idle.
 *
 * A lag is a time, not a number of entries. Each node has a goal: the commit
 * index when it reached its previous goal. The lag is the age of that goal. A
 * node that keeps up under load has a small lag, however many entries pass.
 *
 * Pure: no I/O, no clock.
 */
#ifndef RAFTFS_RAFTD_LAG_H
#define RAFTFS_RAFTD_LAG_H

#include "raftd/core/raft.h"

/* raftd's view of its storaged. */
struct lag_facts {
	uint64_t applied_index;
	bool in_doubt;		/* storage_is_in_doubt() */
	uint64_t reads_granted; /* requests for a read index, since the start */
	uint64_t reads_refused;
};

struct lag_goal {
	uint32_t node;
	uint64_t index;
	int64_t set_raw_ns;
	int64_t lag_ns;
};

/* All zero at first. */
struct lag {
	struct lag_facts facts;
	uint64_t term;
	struct lag_goal applied;
	struct lag_goal peers[RAFT_PEERS_MAX]; /* as in the view */
	int64_t unable_raw_ns; /* no leader, or in doubt, since; 0: not so */
	int64_t first_refusal_raw_ns, last_refusal_raw_ns; /* in a row; or 0 */
	int64_t unread_ns; /* no read was possible for so long */
};

/* Note the present state. Call it several times a second. */
void lag_note(struct lag *lag, const struct raft_view *view,
	      const struct lag_facts *facts, int64_t now_raw_ns);

#endif
