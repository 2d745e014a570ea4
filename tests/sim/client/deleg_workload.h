/* The workload of the scenario `delegations`: mounts with -o commit and plain
 * clients change and read the same few directories. Mounts are also killed and
 * unmounted, and new ones take their place.
 *
 * deleg_mount.h and deleg_history.h list the invariants. This workload also
 * checks `hold-left` at the end of a run. It asks the mounts to return all
 * delegations, and the cluster must not have to end any by force.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_DELEG_WORKLOAD_H
#define RAFTFS_TESTS_SIM_CLIENT_DELEG_WORKLOAD_H

#include "tests/sim/daemon/port.h"

extern const struct workload deleg_workload;

#endif
