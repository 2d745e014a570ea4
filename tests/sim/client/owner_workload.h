/* Mounts compete for the exclusive ownership of one directory, and change it.
 * A mount that takes the directory gets a token as proof of its ownership.
 * Drivers of container volumes may release a mount, which ends its ownership.
 * An earlier owner, or a released mount, must not change the directory any
 * more (F39, F40). The checker follows the log with a state machine of its
 * own. The invariants:
 *
 *  old-owner       Only the mount that took the directory last changes it.
 *  false-stop      The cluster never refuses that mount's token.
 *  late-write      No change of a mount takes effect after its release.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_OWNER_WORKLOAD_H
#define RAFTFS_TESTS_SIM_CLIENT_OWNER_WORKLOAD_H

#include "tests/sim/daemon/port.h"

extern const struct workload owner_workload;

#endif
