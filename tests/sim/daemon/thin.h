/*
 * The scenario `thin` tests a very slow ("thin") link. After the random faults,
 * each stream between one follower's storaged and its peers becomes so slow
 * that a MiB takes longer than any time limit. That node uploads a MiB, and
 * then fetches one that it has missed. The invariants:
 *
 *	thin-upload   the upload succeeds at the first attempt (E15)
 *	thin-command  a command beside it does not wait for its chunks (E16)
 *	thin-waste    the fetches keep 0.8 of the bytes that they cause (E15)
 *	thin-peer     the others write and fetch without waiting for it (E15)
 *
 * Then the link is well again, and that node is the first peer of a cascade.
 *
 *	cascade-once    all nodes get an upload, and none sends it twice (F44)
 *	cascade-around  an upload succeeds though that node is paused, or is
 *	                full and garbles what it passes on (F43, F44)
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_THIN_H
#define RAFTFS_TESTS_SIM_DAEMON_THIN_H

#include "tests/sim/daemon/port.h"

extern const struct workload thin_workload;

#endif
