/* Is this host the node that its configuration names, or a copy of that
 * machine? A command on a copy must not remove or lock out the node. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_CLONE_H
#define RAFTFS_CLIENT_CLI_SETUP_CLONE_H

#include "client/cli/setup/newhost.h"

/* True: the node is on another host. Either the members say so to this host's
 * raftd, or the node answers at its address, and not from here. A copy of a
 * node that is down may be missed. Blocks for some seconds at most. */
bool clone_is_proved(const struct newhost *host);

/* True: no raftd runs here that is linked to a member in both directions. */
bool clone_is_possible(const struct newhost *host);

#endif
