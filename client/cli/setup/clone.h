/* Is this host the node that its configuration names, or a copy of that
 * machine? A command on a copy must not remove or lock out the node. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_CLONE_H
#define RAFTFS_CLIENT_CLI_SETUP_CLONE_H

#include "client/cli/setup/newhost.h"

/* Returns true if the real node is on another host: either the members say so
 * to this host's raftd, or another host answers at the node's address. A copy
 * of a node that is down may be missed. Blocks for a few seconds at most. */
bool clone_is_proved(const struct newhost *host);

/* Returns true unless a raftd runs here that is linked to a member in both
 * directions. */
bool clone_is_possible(const struct newhost *host);

#endif
