/* raftfs snapshot forget: at once drops the earlier trees that the retention
 * window keeps. */
#ifndef RAFTFS_CLIENT_CLI_FILES_FORGET_H
#define RAFTFS_CLIENT_CLI_FILES_FORGET_H

#include "client/cli/cli.h"

/* Also prints what may still hold deleted data. cli->fs must be open. Returns
 * the exit code. */
RFS_MUST_USE int forget_run(struct cli *cli);

#endif
