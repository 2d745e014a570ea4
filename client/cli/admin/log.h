/* The log of a node, for other commands than `raftfs log`. */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_LOG_H
#define RAFTFS_CLIENT_CLI_ADMIN_LOG_H

#include "health/collect.h"

/* Cluster time of the entry with this index and stamp, at the end of the node's
 * log. The stamp itself if it is 0, or if the node does not know the shift. */
int64_t log_date_entry(const struct collect_node *node, uint64_t index,
		       int64_t stamp_ns);

#endif
