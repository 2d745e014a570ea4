/* `raftfs alarm watch`: checks the cluster's health, and runs the owner's
 * programs when a fault begins or ends.
 *
 * It is no child of the supervisor. So it runs outside the node's sandbox, the
 * node's user cannot choose what it runs, and it also tells that its own node
 * is down. */
#ifndef RAFTFS_CLIENT_CLI_ALARM_ALARM_WATCH_H
#define RAFTFS_CLIENT_CLI_ALARM_ALARM_WATCH_H

#include "client/cli/cli.h"
#include "common/config/config.h"

/* Runs until a signal ends the process. Returns an exit code only if it cannot
 * start. */
int alarm_watch(const struct cli *cli, const struct config *config);

#endif
