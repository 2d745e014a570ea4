/* Computes how long nodes need to catch up with the Raft log, from the
 * estimates that raftd reports (raftd/lag.h). `raftfs status` and the metrics
 * both use it. The functions do no I/O. */
#ifndef RAFTFS_HEALTH_CATCH_UP_H
#define RAFTFS_HEALTH_CATCH_UP_H

#include "health/collect.h"

struct catch_up {
	int64_t ns;
	int64_t stalled_ns; /* for how long the node has made no progress */
	/* True if storaged needs longer to apply the log entries than raftd
	 * needs to receive them. */
	bool is_of_storaged;
	/* The leader's view of the node; NULL if the leader does not list
	 * it. */
	const DistributedFs__RaftPeer *peer;
};

struct catch_up catch_up_of(const DistributedFs__RaftStatus *leader,
			    const struct collect_node *node);

/* Returns the longest time for which the failure of one voter would pause
 * writes, in addition to an election. Returns -1 if there is no leader, or if
 * too few voters answer for the cluster to survive a failure. */
int64_t catch_up_pause_ns(const DistributedFs__RaftStatus *leader,
			  const struct collect_nodes *nodes);

#endif
