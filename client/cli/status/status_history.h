/* `status history`: the faults that the nodes on this host have recorded. */
#ifndef RAFTFS_CLIENT_CLI_STATUS_STATUS_HISTORY_H
#define RAFTFS_CLIENT_CLI_STATUS_STATUS_HISTORY_H

#include "health/collect.h"

/* `nodes` comes from target_find(); no daemon needs to run. Returns CLI_FAILED
 * if the history of a node cannot be read, after the reason was printed. */
int status_history_show(const struct collect_nodes *nodes, bool as_json);

#endif
