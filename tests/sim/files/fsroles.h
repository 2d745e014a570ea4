/* The operator, the faults and the invariants of --roles. The operator changes
 * roles and excuses witnesses. Data nodes lose power in turn, and witnesses
 * fill up meanwhile.
 *
 *  witness-drop  N3: a witness drops a chunk in use only if all voting data
 *                nodes, and at least two, have a sound and synced copy. A copy
 *                that was damaged after the question counts
 *  witness-note  N5: and only if its disk says that it is a witness
 *  witness-left  at the end, a witness beside two data nodes has only chunks
 *                that are lost
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSROLES_H
#define RAFTFS_TESTS_SIM_FILES_FSROLES_H

#include "tests/sim/files/fsmembers.h"

/* `members` is NULL unless the operator of fsmembers.h runs too. */
void fsroles_start(struct world *world, struct fsorder *order,
		   const struct fsmembers *members);

/* Call it after the last inspection. */
void fsroles_finish(struct world *world, struct fschunks *chunks);

#endif
