/* Mounts with -o lease, on nodes and remote, beside a plain client that writes
 * and sets quotas. lease_truth.h, lease_kernel.h, lease_mount.h and
 * lease_program.h list their invariants. This workload adds two:
 *	writer-waits	without node faults and delegations, a change ends in
 *			bounded time, though mounts stop, die or are cut off
 *	lease-left	no lease outlasts its session for long
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LEASE_WORKLOAD_H
#define RAFTFS_TESTS_SIM_CLIENT_LEASE_WORKLOAD_H

#include "tests/sim/daemon/port.h"

extern const struct workload lease_workload;

#endif
