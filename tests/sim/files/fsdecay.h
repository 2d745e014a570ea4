/* Silently damages stored file data (chunks) in the scenario `copies`. The
 * faults strike chunks in use on any node, while world->faults_on is set and
 * once more at the end of that time. No client reads afterwards, so only the
 * background scrub can find the last faults. The kinds of fault:
 *
 *  decay    a chunk file is damaged or vanishes, or a record of a pack
 *  scatter  each copy of a chunk loses other blocks, so that none is whole
 *  destroy  all copies lose the same block; in every third seed
 *  foreign  a copy has other content with right checksums, as a lost history
 *           leaves it: a record, or a file that a stopped node has not got yet
 *  spoil    the writing node computes a wrong hash; in every second seed
 *
 * Except for `destroy`, each block stays sound on a member that is not leaving.
 * A client of its own writes chunks of several blocks.
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSDECAY_H
#define RAFTFS_TESTS_SIM_FILES_FSDECAY_H

#include "tests/sim/files/fsorder.h"

struct fsdecay;

struct fsdecay *fsdecay_new(struct world *world, struct fsorder *order);
bool fsdecay_is_busy(const struct fsdecay *decay);

/* Marks these nodes (1 << index) as about to leave the cluster. Most faults
 * must leave each block of a chunk undamaged on some node. The copies on the
 * marked nodes do not count for that. */
void fsdecay_set_leaving(struct fsdecay *decay, uint32_t nodes);

/* Returns true if the cluster can do without this node's copy of the chunk: the
 * other members have each of its blocks, or the chunk is lost anyway. */
bool fsdecay_can_spare(struct fsdecay *decay, const struct node *node,
		       const struct fschunk *chunk);

/* Damage some chunks on all other nodes, so that `node` has their last whole
 * copies. */
void fsdecay_leave_last_copies(struct fsdecay *decay, const struct node *node);

#endif
