/* Prints the health of a cluster, for other commands than `raftfs status`. */
#ifndef RAFTFS_CLIENT_CLI_STATUS_STATUS_H
#define RAFTFS_CLIENT_CLI_STATUS_STATUS_H

#include "client/cli/cli.h"

/* Asks every daemon of the cluster that cli->where names, prints the cluster's
 * health, and returns the matching exit code. */
int status_show(struct cli *cli);

/* Call after a request has reached its time limit. If the cluster has no
 * quorum, it says so on stderr and returns CLI_NO_QUORUM. Otherwise it returns
 * `status`. */
int status_if_no_quorum(struct cli *cli, int status);

#endif
