/* The workload of the scenario `locks`: programs with libraftfs, and mounts,
 * that lock and change a few files. Now and then one is killed and replaced.
 * lock_checks.h has the invariants. Every waiter must get its lock or an error,
 * or the workload is never done, which violates `liveness`. */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LOCK_WORKLOAD_H
#define RAFTFS_TESTS_SIM_CLIENT_LOCK_WORKLOAD_H

#include "tests/sim/daemon/port.h"

extern const struct workload lock_workload;

#endif
