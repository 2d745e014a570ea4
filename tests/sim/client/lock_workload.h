/* The workload of the scenario `locks`: mounts and programs with libraftfs lock
 * and change a few files. Now and then a client is killed and replaced.
 * lock_checks.h has the invariants. Every waiting client must get its lock or
 * an error. Otherwise the workload never ends, which violates `liveness`. */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LOCK_WORKLOAD_H
#define RAFTFS_TESTS_SIM_CLIENT_LOCK_WORKLOAD_H

#include "tests/sim/daemon/port.h"

extern const struct workload lock_workload;

#endif
