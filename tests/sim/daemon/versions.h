/* The cluster's version (storaged/log/version.h). In some seeds, one node's
 * storage port is blocked from the start. In some, the log begins with a
 * command of an old format.
 *
 *  version-new    the first command of a new cluster has the newest format
 *  version-stuck  in the end, each member has applied the newest format
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_VERSIONS_H
#define RAFTFS_TESTS_SIM_DAEMON_VERSIONS_H

#include "storaged/core/machine.h"
#include "tests/sim/world.h"

/* Call the first before the cluster's first nodes start, the second for each
 * entry that a node applies, and the third at the end. */
void versions_init(struct world *world);
void versions_applied(struct node *node, const struct machine_entry *entry);
void versions_finish(struct world *world);

#endif
