/* `status nodes`: one row for each node, and one for each link. */
#ifndef RAFTFS_CLIENT_CLI_STATUS_STATUS_NODES_H
#define RAFTFS_CLIENT_CLI_STATUS_STATUS_NODES_H

#include "health/collect.h"
#include "common/output/json.h"

/* Prints the table of nodes and the table of links on stdout. Unknown values
 * appear as "-". */
void status_nodes_print(const struct collect_nodes *nodes);

/* Writes both tables as the arrays "nodes" and "links" of an open JSON object.
 * Unknown values are null. */
void status_nodes_json(struct json *json, const struct collect_nodes *nodes);

#endif
