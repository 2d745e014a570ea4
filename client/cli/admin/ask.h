/* Administrative requests that any node can answer. Each function returns an
 * exit code. On failure it prints a message that begins with `what`. After
 * CLI_OK, free *reply with collect_free(). */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_ASK_H
#define RAFTFS_CLIENT_CLI_ADMIN_ASK_H

#include "client/cli/cli.h"
#include "health/collect.h"

/* Sends one request to a storaged, and repeats it while the storaged is
 * busy. */
RFS_MUST_USE int ask_storaged(struct cli *cli, const char *what,
			      const DistributedFs__ControlRequest *request,
			      DistributedFs__ControlReply **reply);

/* Fetches the list of the cluster's members, as the leader knows it. */
RFS_MUST_USE int ask_members(struct cli *cli, const char *what,
			     DistributedFs__ControlReply **reply);

#endif
