/* Rescue: when a majority is lost for good, one node goes on alone.
 *
 *	founded -- RAFT_EV_RESCUE --> alone -- membership committed --> founded
 *
 * The node becomes the only member of a new cluster. It draws a new lineage,
 * the random number that names a cluster. So it accepts no votes or entries
 * from the nodes that it gives up, and they accept none from it. It keeps its
 * whole log, because entries that it does not know to be committed may have
 * been acknowledged.
 *
 * Lineage and phase are made durable first. From then on the node ignores the
 * other members that its log names, elects itself, and appends a membership
 * with itself alone. If the node crashes before that is committed, its next
 * start continues the rescue.
 */
#ifndef RAFTFS_RAFTD_CORE_RESCUE_H
#define RAFTFS_RAFTD_CORE_RESCUE_H

#include "raftd/core/raft.h"

/* Handles RAFT_EV_RESCUE. */
void rescue_start(struct raft *raft);

/* Call it while this node leads and its newest membership is committed. Appends
 * the membership with this node alone; once that is committed, ends the rescue.
 */
void rescue_advance(struct raft *raft);

#endif
