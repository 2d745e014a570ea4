/* `raftfs status` in the simulator: the product's health_check() judges the
 * estimates of raftd/lag.h and the true status of each storaged. Supervisors
 * and clocks always look well. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_STATUS_H
#define RAFTFS_TESTS_SIM_DAEMON_STATUS_H

#include "health/verdict.h"
#include "tests/sim/world.h"

/* The result is valid until the next call. */
const struct verdict *status_ask(struct world *world);

#endif
