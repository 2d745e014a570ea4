/* Damages log entries that were durable: by bit rot, and by writes that land in
 * the wrong place.
 *
 * Nothing notices before raftd reads its log again. The log then ends before
 * the first bad record. The last entry that the node had made durable becomes
 * its "floor": it votes as if its log still ended there (raftd/core/repair.h).
 * disk.acked keeps the old log for the checks.
 *
 * At most a minority of nodes is damaged at a time. With more, committed
 * entries may be nowhere, and the cluster rightly waits for ever.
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

/* Damages one durable log entry of the node. Does nothing if it has none, or if
 * more than a minority of the nodes would then be damaged. */
void rot_strike(struct world *world, struct node *node);

/* Make the next flush overwrite a wrong entry, if the cluster can spare the
 * node. rot_flushed() does the damage after that flush. */
void rot_misdirect(struct world *world, struct node *node);
void rot_flushed(struct world *world, struct node *node);

/* Call it when raftd opens its log. It cuts the log before the bad entry, and
 * records where the log had ended (the floor). */
void rot_open(struct world *world, struct node *node);

/* Call it when raftd's hard state has become durable. After damage, the hard
 * state records where the log had ended (the floor). If it has no floor any
 * more, the log counts as repaired. */
void rot_mended(struct world *world, struct node *node);

#endif
