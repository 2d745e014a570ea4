/* Gives the node's key and directories to the user of the daemons. */
#ifndef RAFTFS_SUPERVISOR_PREPARE_H
#define RAFTFS_SUPERVISOR_PREPARE_H

#include <stdbool.h>

#include "common/config/config.h"

/* Make run_dir and data_dir. As root, give them and the key to supervisor.user.
 * A directory that others use keeps its owner and mode. On failure, logs the
 * reason and returns false. */
bool prepare_files(const struct config *config);

/* Prepares the node for a supervisor that will run as `user`; call it as root.
 * It checks the node, does all the setup that needs root, and sets the option
 * supervisor.user. On failure, logs the reason and returns false. */
bool prepare_for(struct config *config, const char *user);

/* Changes the owner of the files that the configuration's section `objects`
 * names from root to supervisor.user. prepare_files() calls it. It returns no
 * error, because raftfs-objectd reports a file that it cannot read. */
void prepare_secrets(const struct config *config);

#endif
