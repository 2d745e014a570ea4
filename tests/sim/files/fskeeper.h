/* Tests the removal of a keep-all node, which keeps its copies even if the
 * object store has the data. After the random faults, the bucket vanishes for a
 * while. The operator then asks to remove or replace such a node, which may be
 * switched off. The steps:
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

/* Runs the next step of the test; call it repeatedly after the random faults
 * have ended. The test begins once the keep-all nodes have all chunks. A
 * keep-all node keeps its copies even of data that is in the object store. */
void fskeeper_advance(struct fskeeper *keeper);

/* Returns true when the script has ended, and the bucket and the node are back.
 */
bool fskeeper_is_done(const struct fskeeper *keeper);

#endif
