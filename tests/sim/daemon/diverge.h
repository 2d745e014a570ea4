/* Makes one node apply entries wrongly, in the scenario `diverge`. A node whose
 * state differs from a majority's must rebuild it (E6). The node writes a stray
 * record with a right checksum. No client can see that record, so the
 * invariants of `files` apply unchanged.
 *
 *	false-rebuild  no node gives up its state unless some state is wrong;
 *	               this holds in all scenarios
 *	diverged       without faults, states differ for 15 s at most, and all
 *	               records are equal at the end
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_DIVERGE_H
#define RAFTFS_TESTS_SIM_DAEMON_DIVERGE_H

#include "tests/sim/daemon/port.h"

extern const struct workload diverge_workload;

#endif
