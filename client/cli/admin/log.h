/* Access to a node's Raft log, for commands other than `raftfs log`. */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_LOG_H
#define RAFTFS_CLIENT_CLI_ADMIN_LOG_H

#include "health/collect.h"

/*
 * Converts the stamp of a log entry (its time on the cluster's internal scale)
 * to cluster time, which users see. The entry has this index, and is at the end
 * of the node's log. Returns stamp_ns unchanged if it is 0, or if the node does
 * not know the offset between the two scales.
 */
int64_t log_date_entry(const struct collect_node *node, uint64_t index,
		       int64_t stamp_ns);

#endif
