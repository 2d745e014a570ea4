/* Gives the node's key and directories to the user of the daemons. */
#ifndef RAFTFS_SUPERVISOR_PREPARE_H
#define RAFTFS_SUPERVISOR_PREPARE_H

#include <stdbool.h>

#include "common/config/config.h"

/* Make run_dir and data_dir. As root, give them and the key to supervisor.user.
 * A directory that others use keeps its owner and mode. False: logged. */
bool prepare_files(const struct config *config);

/* As root, check the node and do all that a supervisor cannot do which runs as
 * `user`. Sets supervisor.user. False: logged. */
bool prepare_for(struct config *config, const char *user);

/* Give root's files of the section `objects` to supervisor.user. Part of
 * prepare_files(). raftfs-objectd reports a file that it cannot read. */
void prepare_secrets(const struct config *config);

#endif
