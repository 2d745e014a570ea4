/* The scenario `objects`: an operator who turns the store on and off, and the
 * invariants of the store.
 *
 *  object-kept  O1 to O3: the store has the bytes of each chunk in use at the
 *               place that the log records, until it is emptied
 *  object-early O4: no object is deleted that a kept checkpoint needs, unless
 *               the store is being emptied. E9: or a later checkpoint was
 *               refused, and no chunk of the object is in use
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

/* After the faults the operator turns the store off. Is it? */
bool fsobjects_are_off(struct fsorder *order);

#endif
