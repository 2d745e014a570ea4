/* Starts the node of this host, by the init system if there is one. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_SERVICE_H
#define RAFTFS_CLIENT_CLI_SETUP_SERVICE_H

#include "client/cli/setup/newhost.h"

/* Checks that the daemons are installed. Returns an exit code. */
RFS_MUST_USE int service_check(const struct newhost *host);

/* Starts the supervisor unless it runs already, and waits until it runs.
 * Returns an exit code. */
RFS_MUST_USE int service_start(const struct newhost *host);

/* Stops the node unless it has ended already, and waits for its end. Returns an
 * exit code. */
RFS_MUST_USE int service_stop_node(const struct newhost *host);

/* Stops the node, or on a client the daemon that follows cluster time, and
 * keeps it from starting at boot. Returns an exit code. */
RFS_MUST_USE int service_disable(const struct newhost *host);

#endif
