/* The last client of a seed: it opens and closes a session on every node. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_PROBE_H
#define RAFTFS_TESTS_SIM_DAEMON_PROBE_H

#include "tests/sim/world.h"

/* These work like start() and done() of a struct workload. */
void *probe_start(struct world *world);
bool probe_is_done(struct world *world, void *ctx);

#endif
