/* Requests that any node can answer. Each function returns an exit code, after
 * it has printed the reason; `what` begins that message. Free *reply with
 * collect_free() after CLI_OK. */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_ASK_H
#define RAFTFS_CLIENT_CLI_ADMIN_ASK_H

#include "client/cli/cli.h"
#include "health/collect.h"

/* Sends one request to a storaged, and repeats it while the storaged is
 * busy. */
RFS_MUST_USE int ask_storaged(struct cli *cli, const char *what,
			      const DistributedFs__ControlRequest *request,
			      DistributedFs__ControlReply **reply);

/* The leader's list of members. */
RFS_MUST_USE int ask_members(struct cli *cli, const char *what,
			     DistributedFs__ControlReply **reply);

#endif
