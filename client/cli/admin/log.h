/* Access to a node's Raft log, for commands other than `raftfs log`. */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_LOG_H
#define RAFTFS_CLIENT_CLI_ADMIN_LOG_H

#include "health/collect.h"

/* Returns the cluster time, which users see, of one of the last entries in the
 * node's log. `index` is the entry's log index. stamp_ns is the entry's time on
 * the cluster's internal scale. Returns stamp_ns unchanged if it is 0, or if
 * the node does not know the offset between the two scales. */
int64_t log_date_entry(const struct collect_node *node, uint64_t index,
		       int64_t stamp_ns);

#endif
