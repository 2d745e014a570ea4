/* Is this host the node that its configuration names, or a copy of that
 * machine? A command on a copy must not remove or lock out the node. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_CLONE_H
#define RAFTFS_CLIENT_CLI_SETUP_CLONE_H

#include "client/cli/setup/newhost.h"

/* Returns true if this host is certainly a copy, and the real node is on
 * another host. Either the members tell this host's raftd so, or another host
 * answers at the node's address. A copy of a node that is down may be missed.
 * Blocks for a few seconds at most. */
bool clone_is_proved(const struct newhost *host);

/* Returns true if this host may be a copy of the real node. That is ruled out
 * only if a raftd runs here that is connected to a member in both directions.
 */
bool clone_is_possible(const struct newhost *host);

#endif
