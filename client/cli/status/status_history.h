/* `status history`: the faults that the nodes on this host have recorded. */
#ifndef RAFTFS_CLIENT_CLI_STATUS_STATUS_HISTORY_H
#define RAFTFS_CLIENT_CLI_STATUS_STATUS_HISTORY_H

#include "health/collect.h"

/* Prints the recorded faults of `nodes`, which come from target_find(). No
 * daemon needs to run. If a node's history cannot be read, it prints the reason
 * and returns CLI_FAILED. */
int status_history_show(const struct collect_nodes *nodes, bool as_json);

#endif
