/* The cluster's version (storaged/log/version.h). In some seeds, one node's
 * storage port is blocked from the start. In some, an earlier release founds
 * the cluster, and that node announces the older format until its upgrade.
 *
 *  version-new    the first command of a new cluster has the newest format
 *  version-early  the log has no format that a member cannot apply
 *  version-stuck  in the end, each member has the newest version
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_VERSIONS_H
#define RAFTFS_TESTS_SIM_DAEMON_VERSIONS_H

#include "storaged/core/machine.h"
#include "tests/sim/world.h"

/* Returns true if an earlier release has created this cluster. */
bool versions_began_old(const struct world *world);

/* Returns true if a node that is not upgraded yet still keeps the cluster at
 * the oldest format version. */
bool versions_has_old_node(const struct world *world);

/* Returns true if every running storaged has reached this cluster version. Even
 * a new cluster has an older version until it has heard from all its nodes. */
bool versions_have_reached(const struct world *world, uint32_t version);

/* Call the first before the cluster's first nodes start, the second for each
 * entry that a node applies, and the third at the end. */
void versions_init(struct world *world);
void versions_applied(struct node *node, const struct machine_entry *entry);
void versions_finish(struct world *world);

#endif
