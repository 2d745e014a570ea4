/* Makes founders lose their disk, before, while and after the cluster begins. A
 * founder is one of the nodes with which a cluster first starts.
 *
 * The machine comes back with an empty data directory and its old id, as when a
 * disk was not mounted. As long as no other founder may vote, it begins anew.
 * Once another founder may vote, it has to stay out (raftd/core/founding.h),
 * and an operator may replace it.
 *
 * For the checks, entries of a lost disk still count as held, as with a damaged
 * disk. So the loss must neither let the node block an election nor win one. At
 * most a minority loses disks at a time, except while all disks are empty.
 */
#ifndef RAFTFS_TESTS_SIM_FOUNDERS_H
#define RAFTFS_TESTS_SIM_FOUNDERS_H

#include "tests/sim/node.h"

/* Starts the cluster's first nodes, some of them late. */
void founders_start(struct world *world);

/* Returns true if this founder may lose its disk now. */
bool founders_can_spare_disk(const struct world *world,
			     const struct node *node);

/* All processes of the node die and its disk is emptied. It starts again after
 * after_ns. */
void founders_lose_disk(struct world *world, struct node *node,
			int64_t after_ns);

/* Checks how the node behaves after the loss of its disk. Call it after a Raft
 * step, once the step's term and vote are durable. */
void founders_check(struct world *world, struct node *node);

#endif
