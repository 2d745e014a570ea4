/* Injects faults of the nodes' second disks for file data
 * (daemon/second_disk.h), among the other random faults. One more such fault
 * follows in a healthy cluster, where each step has a known result:
 *
 *  disk-noticed   D23: the node gives up a disk that is gone or hangs, and is
 *                 not whole
 *  disk-bypassed  D23: a large write through that node succeeds
 *  disk-read      D23: so does a read of it
 *  disk-refills   D22: after the fault, it uses its disk and has all chunks
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSDISKS_H
#define RAFTFS_TESTS_SIM_FILES_FSDISKS_H

#include "tests/sim/files/fsorder.h"

struct fsdisks;

struct fsdisks *fsdisks_new(struct world *world, struct fsorder *order);

/* Ends the random faults. */
void fsdisks_calm(struct fsdisks *disks);

/* Advances the final, scripted disk fault. Poll it once all data nodes have all
 * chunks. Returns true when that fault is over. */
bool fsdisks_advance(struct fsdisks *disks);

#endif
