/* Gives the node's key and directories to the user of the daemons. */
#ifndef RAFTFS_SUPERVISOR_PREPARE_H
#define RAFTFS_SUPERVISOR_PREPARE_H

#include <stdbool.h>

#include "common/config/config.h"

/* Make run_dir and data_dir. As root, give them and the key to supervisor.user.
 * A directory that others use keeps its owner and mode. On failure, logs the
 * reason and returns false. */
bool prepare_files(const struct config *config);

/* Run as root. Checks the node, and does all that a supervisor running as
 * `user` cannot do. Sets supervisor.user. On failure, logs the reason and
 * returns false. */
bool prepare_for(struct config *config, const char *user);

/* Give root's files of the section `objects` to supervisor.user. Part of
 * prepare_files(). raftfs-objectd reports a file that it cannot read. */
void prepare_secrets(const struct config *config);

#endif
