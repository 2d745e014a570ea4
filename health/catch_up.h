/* The time that nodes need to catch up with the log, from the estimates of the
 * raftds (raftd/lag.h). Status and metrics share it. Pure. */
#ifndef RAFTFS_HEALTH_CATCH_UP_H
#define RAFTFS_HEALTH_CATCH_UP_H

#include "health/collect.h"

struct catch_up {
	int64_t ns;
	int64_t stalled_ns;  /* it has made no progress for so long */
	bool is_of_storaged; /* applying takes longer than receiving */
	const DistributedFs__RaftPeer *peer; /* the leader's view; or NULL */
};

struct catch_up catch_up_of(const DistributedFs__RaftStatus *leader,
			    const struct collect_node *node);

/* For how long the worst failure of one voter would pause writes, beyond an
 * election. -1: there is no leader, or too few voters answer to survive one. */
int64_t catch_up_pause_ns(const DistributedFs__RaftStatus *leader,
			  const struct collect_nodes *nodes);

#endif
