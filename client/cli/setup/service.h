/* Starts the node of this host, by the init system if there is one. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_SERVICE_H
#define RAFTFS_CLIENT_CLI_SETUP_SERVICE_H

#include "client/cli/setup/newhost.h"

/* An exit code: are the daemons installed? */
RFS_MUST_USE int service_check(const struct newhost *host);

/* Returns when the supervisor runs; an exit code. It may run already. */
RFS_MUST_USE int service_start(const struct newhost *host);

/* Returns when the node has ended; an exit code. It may have ended already. */
RFS_MUST_USE int service_stop_node(const struct newhost *host);

/* The same, or for a client's follower; and it does not start at boot. */
RFS_MUST_USE int service_disable(const struct newhost *host);

#endif
