/* `raftfs-objectd --check`: lets the node's daemon run the trial, because only
 * that process has the user, sandbox and credentials of real uploads.
 *
 * This process tries the configuration itself, and says so, if the daemon
 * cannot be asked or has other settings. */
#ifndef RAFTFS_SERVICES_OBJECTD_STORE_CHECK_H
#define RAFTFS_SERVICES_OBJECTD_STORE_CHECK_H

#include "common/config/config.h"

/* Prints one line for each step. True: all have worked. */
bool store_check_run(const struct config *config);

#endif
