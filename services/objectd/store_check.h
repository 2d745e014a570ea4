/* `raftfs-objectd --check`: tests the access to the object store.
 *
 * The node's running objectd is asked to make the test, because only that
 * process has the user, sandbox and credentials of real uploads. If that daemon
 * cannot be asked or has other settings, this process makes the test itself,
 * and says so. */
#ifndef RAFTFS_SERVICES_OBJECTD_STORE_CHECK_H
#define RAFTFS_SERVICES_OBJECTD_STORE_CHECK_H

#include "common/config/config.h"

/* Prints one line for each step. Returns true if all steps have worked. */
bool store_check_run(const struct config *config);

#endif
