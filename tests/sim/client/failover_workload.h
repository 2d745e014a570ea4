/* A mount on a node keeps changing or reading the root directory. It must move
 * to another node when its own is gone, is silent, or keeps requests waiting
 * ("is sick", F42). After the random faults, only the mount's own node fails,
 * in each of these ways in turn. The invariants:
 *
 *  slow-failover   No call waits longer than 3 s plus the time of an election.
 *  early-return    The mount does not return to its node while that node is
 *                  sick.
 *  liveness        The mount returns when its node is well again.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_FAILOVER_WORKLOAD_H
#define RAFTFS_TESTS_SIM_CLIENT_FAILOVER_WORKLOAD_H

#include "tests/sim/daemon/port.h"

extern const struct workload failover_workload;

#endif
