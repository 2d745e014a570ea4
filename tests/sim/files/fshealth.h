/* Compares what each storaged reports of the copies with its disk, in the
 * scenario `copies`. `raftfs status` judges by these fields of CopiesStatus.
 *
 *  false-health      E8: a node that has lacked a sound copy for several scrub
 *                    intervals reports a bad chunk, an incomplete list or an
 *                    overdue scrub
 *  false-copy        E10a, E11: no node counts a chunk file on a member that
 *                    has never had it with the right content
 *  false-count       E3: at the end each node counts exactly the lost chunks,
 *                    and reports nothing else
 *  checkpoint-stuck  E9: at the end each node has a checkpoint that is later
 *                    than all its chunks, also beside lost ones
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSHEALTH_H
#define RAFTFS_TESTS_SIM_FILES_FSHEALTH_H

#include "tests/sim/files/fschunks.h"

/* Call both just after fschunks_inspect(). */
void fshealth_inspect(struct world *world, struct fschunks *chunks);
void fshealth_finish(struct world *world, struct fschunks *chunks);

#endif
