/* A scripted outage after the random faults, which tests witnesses. A witness
 * is a node that keeps only the data that a data node lacks. An "excused"
 * witness counts towards a majority without keeping a copy. The outage runs if
 * there is a witness and a node can be spared. It has these steps (fsdrill.h):
 *
 *  witness-bypassed   N2: all are well, and a write reaches no witness
 *  witness-stands-in  N2: as many data nodes as possible fail; a write succeeds
 *  witness-full       N2: the witnesses fill up; a write gets ENOSPC
 *  excuse-lasts       N6: the witnesses are excused, and stay so
 *  excuse-counts      N6: a write succeeds again
 *  read-waits         the other data nodes fail as the first ones return. A
 *                     read of that write is answered when all are back
 *  excuse-ends        N6: the leader ends the excuses
 *  data-leads         N7: a data node leads
 *  role-refills       N5: a witness becomes a data node, and fetches all chunks
 *  role-returns       it becomes a witness again
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSOUTAGE_H
#define RAFTFS_TESTS_SIM_FILES_FSOUTAGE_H

#include "tests/sim/files/fsorder.h"

struct fsoutage;

struct fsoutage *fsoutage_new(struct fsorder *order);

/* Advances the scripted outage. Poll it once all data nodes have all chunks.
 * Returns true when the outage is over. */
bool fsoutage_advance(struct fsoutage *outage);

#endif
