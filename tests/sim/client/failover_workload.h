/* A mount on a node that keeps changing or reading the root (F42). After the
 * random faults, its node alone falls sick in one way after the other.
 * Invariants:
 *	slow-failover	no call waits longer than 3 s and an election
 *	early-return	a mount stays away while its node is sick
 *	liveness	afterwards it returns
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_FAILOVER_WORKLOAD_H
#define RAFTFS_TESTS_SIM_CLIENT_FAILOVER_WORKLOAD_H

#include "tests/sim/daemon/port.h"

extern const struct workload failover_workload;

#endif
