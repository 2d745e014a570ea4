/* `raftfs objects recover`: rebuilds a cluster of one node from the bucket
 * alone. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_RECOVER_H
#define RAFTFS_CLIENT_CLI_SETUP_RECOVER_H

#include "client/cli/cli.h"

/* Runs the command; argv[0] is "recover". Returns an exit code. */
int objects_recover(struct cli *cli, int argc, char **argv);

#endif
