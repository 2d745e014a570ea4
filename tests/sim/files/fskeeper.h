/* The bucket vanishes for a while after the random faults, and the operator
 * asks to remove or replace a keep-all node, which may be switched off.
 *
 *  bucket-lost   the nodes get the time of one probe to notice it
 *  keeper-stays  N8: the node may not leave while it has the last copy of a
 *                chunk
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSKEEPER_H
#define RAFTFS_TESTS_SIM_FILES_FSKEEPER_H

#include "tests/sim/files/fsorder.h"

struct fskeeper;

struct fskeeper *fskeeper_new(struct fsorder *order);

/* Poll this after the faults. It begins once the keep-all nodes have all
 * chunks. */
void fskeeper_advance(struct fskeeper *keeper);

/* Returns true when the bucket and the node are back. */
bool fskeeper_is_done(const struct fskeeper *keeper);

#endif
