/* The log of a node, for other commands than `raftfs log`. */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_LOG_H
#define RAFTFS_CLIENT_CLI_ADMIN_LOG_H

#include "health/collect.h"

/* Returns the cluster time of the entry with this index and stamp, which is at
 * the end of the node's log. Returns stamp_ns unchanged if it is 0, or if the
 * node does not know the shift (cluster time minus stamp). */
int64_t log_date_entry(const struct collect_node *node, uint64_t index,
		       int64_t stamp_ns);

#endif
