/* The scenario `images` puts the disk of one node back to an earlier copy (an
 * image), so that the leader must send it entries again (E7). It restores
 * raftd's directory, storaged's, or both. The node may have led, and its image
 * may be older than every snapshot. The other nodes hold all that it forgets,
 * so nothing may be lost, and the invariants of the scenario `files` apply
 * unchanged. Further invariants:
 *
 *	went-back       a leader reports only nodes that were put back
 *	contradiction   no log and no state is given up
 *	false-health    raftd/lag.h reports a voter that does not apply or read
 *	false-alarm     it reports none once the faults have ended
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_IMAGES_H
#define RAFTFS_TESTS_SIM_DAEMON_IMAGES_H

#include "tests/sim/daemon/port.h"
#include "tests/sim/node.h"

extern const struct workload images_workload;

/* Checks that no node is wrongly reported as put back to an old disk image, and
 * that no log is given up. Call it after each step of a Raft core, in all
 * scenarios. */
void images_check_step(struct world *world, const struct node *node);

#endif
