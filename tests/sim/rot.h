/* What disks do to entries that were durable: rot, and writes that land in the
 * wrong place.
 *
 * Nothing notices before raftd reads its log again. Then the log ends before
 * the first bad record, and the last entry that the node had made durable
 * becomes its floor (raftd/core/repair.h); disk.acked remembers it for the
 * checks. At most a minority of nodes is damaged at a time: with more, what was
 * committed may be nowhere, and the cluster rightly waits for ever.
 *
 * One fault is not simulated, because raftfs assumes that it does not happen
 * (ARCHITECTURE.md): a synced write that vanishes without a trace.
 */
#ifndef RAFTFS_TESTS_SIM_ROT_H
#define RAFTFS_TESTS_SIM_ROT_H

#include "tests/sim/node.h"

/* Returns true if the log is damaged and not repaired yet, or its next flush
 * will damage it. */
bool rot_is_damaged(const struct disk *disk);

/* Make a durable entry go bad, if there is one and the cluster can spare the
 * node. */
void rot_strike(struct world *world, struct node *node);

/* Make the next flush overwrite a wrong entry, if the cluster can spare the
 * node. rot_flushed() does the damage after that flush. */
void rot_misdirect(struct world *world, struct node *node);
void rot_flushed(struct world *world, struct node *node);

/* Call it when raftd opens its log. It cuts the log before the bad entry, and
 * notes the floor. */
void rot_open(struct world *world, struct node *node);

/* Call it when the hard state is durable. If that has no floor any more, the
 * log counts as repaired. */
void rot_mended(struct world *world, struct node *node);

#endif
