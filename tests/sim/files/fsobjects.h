/* The scenario `objects`: an operator who turns the object store on and off,
 * and the object store's invariants.
 *
 *  object-kept  O1 to O3: until it is emptied, the object store has the bytes
 *               of each chunk in use, at the place that the log records
 *  object-early O4: no object is deleted that a kept checkpoint needs. The
 *               exceptions: the object store is being emptied; or a later
 *               checkpoint was refused, and no chunk of the object is in use
 *               (E9)
 *  object-evidence
 *               no node evicts a chunk in use that never had a sound object
 *  object-detour
 *               O8, O9: after the faults, a node with a wrong bucket can fetch
 *               a chunk of a sound object
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSOBJECTS_H
#define RAFTFS_TESTS_SIM_FILES_FSOBJECTS_H

#include "storaged/core/record/kv.h"
#include "tests/sim/files/fsorder.h"

void fsobjects_start(struct world *world, struct fsorder *order);

/* After the faults, the operator turns the object store off. Returns true once
 * it is off. */
bool fsobjects_are_off(struct fsorder *order);

#endif
