/* `raftfs snapshot forget`: immediately drops the past states of the file tree
 * that the cluster keeps for its retention period. */
#ifndef RAFTFS_CLIENT_CLI_FILES_FORGET_H
#define RAFTFS_CLIENT_CLI_FILES_FORGET_H

#include "client/cli/cli.h"

/* Drops the past states, and prints what else may still hold deleted data.
 * cli->fs must be open. Returns the exit code. */
RFS_MUST_USE int forget_run(struct cli *cli);

/* Makes all mounts commit the changes of names that they have kept back. Only
 * root can rely on it. */
RFS_MUST_USE enum rfs_err forget_collect_unsent(struct raftfs *fs);

#endif
