/* The scenario `links`. A leader whose quorums all need a bad link must hand
 * over or step down (CONSENSUS.md E17). The network port of the leader, or of
 * all nodes, becomes thin, lossy, saturated or an MTU black hole, and then
 * recovers.
 *
 * Each node runs the real raftd/core/link_map.h on probes that pass a model of
 * the ports. A black hole also takes the entries out of Raft's messages. These
 * violations are reported:
 *
 *   link-leader    a node with a bad port leads, while others have good ones
 *   link-alarm     a node counts as unfit, though its port is like the others'
 *   link-named     a verdict names the wrong flaw or end, or outlasts the fault
 *   frozen-reader  afterwards, a follower with a frozen disk gets reader leases
 */
#ifndef RAFTFS_TESTS_SIM_BAD_LINKS_H
#define RAFTFS_TESTS_SIM_BAD_LINKS_H

#include "tests/sim/world.h"

/* Runs the simulated cluster through one network fault and the recovery from
 * it. The seed chooses the fault. */
void bad_links_run(struct world *world);

#endif
