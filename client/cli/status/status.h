/* Prints the health of a cluster, for other commands than `raftfs status`. */
#ifndef RAFTFS_CLIENT_CLI_STATUS_STATUS_H
#define RAFTFS_CLIENT_CLI_STATUS_STATUS_H

#include "client/cli/cli.h"

/* Ask every daemon of cli->where, print the verdict, return its exit code. */
int status_show(struct cli *cli);

/* Call after a request has reached its time limit. If the cluster has no
 * quorum, it says so on stderr and returns CLI_NO_QUORUM. Otherwise it returns
 * `status`. */
int status_if_no_quorum(struct cli *cli, int status);

#endif
