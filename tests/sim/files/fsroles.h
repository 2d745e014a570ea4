/* The simulated operator, the faults and the invariants for the option --roles.
 * The operator changes roles, and excuses witnesses from keeping copies. Data
 * nodes lose power in turn. Meanwhile the witnesses, which keep what a data
 * node lacks, fill up. The invariants:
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

/* Starts the simulated operator who changes roles. `members` is the operator
 * who adds and removes nodes (fsmembers.h), or NULL if that one does not run.
 */
void fsroles_start(struct world *world, struct fsorder *order,
		   const struct fsmembers *members);

/* Checks that witnesses have dropped the chunks that they need not keep. Call
 * it after the last fschunks_inspect(). */
void fsroles_finish(struct world *world, struct fschunks *chunks);

#endif
