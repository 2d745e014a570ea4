/* The workload of the scenario `files`: plain clients that change and read a
 * small tree at random, and faults that are aimed at storaged (fsaims.h). After
 * the faults, every file and snapshot is read on every node.
 *
 *	fsdraw -> fsclient -> fswire -> storaged
 *	              |
 *	           fsorder -> fsmodel, fschunks     the invariants
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSLOAD_H
#define RAFTFS_TESTS_SIM_FILES_FSLOAD_H

#include "tests/sim/daemon/port.h"

extern const struct workload fsload_workload;

#endif
