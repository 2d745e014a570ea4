/* A mount on a node keeps changing or reading the root directory. It must move
 * to another node when its own is gone, silent or sick (F42). After the random
 * faults, only its node fails, in one way after the other. Invariants:
 *	slow-failover	no call waits longer than 3 s and an election
 *	early-return	a mount stays away while its node is sick
 *	liveness	afterwards it returns
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_FAILOVER_WORKLOAD_H
#define RAFTFS_TESTS_SIM_CLIENT_FAILOVER_WORKLOAD_H

#include "tests/sim/daemon/port.h"

extern const struct workload failover_workload;

#endif
