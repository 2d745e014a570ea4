/* The scenario `thin` tests a very slow ("thin") link. After the random faults,
 * each stream between one follower's storaged and its peers becomes so slow
 * that a MiB takes longer than any time limit. That node uploads a MiB, and
 * then fetches one that it has missed. The invariants:
 *
 *  thin-upload     The upload succeeds at the first attempt (E15).
 *  thin-command    Another command does not wait for the upload's chunks
 *                  (E16).
 *  thin-waste      At least 0.8 of the bytes that the fetches cause to be sent
 *                  are used (E15).
 *  thin-peer       The other nodes write and fetch without waiting for the
 *                  slow node (E15).
 *
 * Then the link is fast again. An upload travels along a chain of nodes, each
 * of which passes it on (a cascade). The formerly slow node is the first peer
 * in that chain.
 *
 *  cascade-once    All nodes get an upload, and none sends it twice (F44).
 *  cascade-around  An upload succeeds although that node is paused, or is full
 *                  and damages what it passes on (F43, F44).
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_THIN_H
#define RAFTFS_TESTS_SIM_DAEMON_THIN_H

#include "tests/sim/daemon/port.h"

extern const struct workload thin_workload;

#endif
