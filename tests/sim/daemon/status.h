/* `raftfs status` in the simulator. The product's health_check() judges how far
 * nodes lag (raftd/lag.h), and the true status of each storaged. Supervisors
 * and clocks always count as healthy. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_STATUS_H
#define RAFTFS_TESTS_SIM_DAEMON_STATUS_H

#include "health/verdict.h"
#include "tests/sim/world.h"

/* Returns what `raftfs status` would conclude now. The result is valid until
 * the next call. */
const struct verdict *status_ask(struct world *world);

#endif
