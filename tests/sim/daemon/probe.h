/* A final check that the cluster works again after the faults: a client opens
 * and closes a session on every node. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_PROBE_H
#define RAFTFS_TESTS_SIM_DAEMON_PROBE_H

#include "tests/sim/world.h"

/* probe_start() starts the client, and returns the ctx for probe_is_done().
 * Poll that until it returns true. */
void *probe_start(struct world *world);
bool probe_is_done(struct world *world, void *ctx);

#endif
