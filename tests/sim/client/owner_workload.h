/* Mounts compete for one directory and change it, and volume drivers release
 * the mounts. An earlier owner, or a released mount, must not change the
 * directory any more (F39, F40). A second state machine follows the log.
 * Invariants:
 *	old-owner	only the mount of the last take changes the directory
 *	false-stop	that mount is never refused its token
 *	late-write	no change of a mount takes effect after its release
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_OWNER_WORKLOAD_H
#define RAFTFS_TESTS_SIM_CLIENT_OWNER_WORKLOAD_H

#include "tests/sim/daemon/port.h"

extern const struct workload owner_workload;

#endif
