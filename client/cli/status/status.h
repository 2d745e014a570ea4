/* The verdict on a cluster, printed. */
#ifndef RAFTFS_CLIENT_CLI_STATUS_STATUS_H
#define RAFTFS_CLIENT_CLI_STATUS_STATUS_H

#include "client/cli/health/collect.h"
#include "client/cli/cli.h"

/* Find all daemons and ask them. CLI_OK, or the exit code after the reason was
 * printed. Free the result with collect_nodes_free(). */
RFS_MUST_USE int status_gather(struct cli *cli, struct collect_nodes *nodes);
/* The same by collect_cluster(). */
RFS_MUST_USE int status_gather_cluster(struct cli *cli,
				       struct collect_nodes *nodes);

/* Ask every daemon of cli->where, print the verdict, return its exit code. */
int status_show(struct cli *cli);

/* After a request ran into its time limit: if that is for want of a quorum, say
 * so on stderr and return CLI_NO_QUORUM, else `status` as it is. */
int status_if_no_quorum(struct cli *cli, int status);

#endif
