/* The kinds of clients that each scenario runs. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_WORKLOADS_H
#define RAFTFS_TESTS_SIM_DAEMON_WORKLOADS_H

#include "tests/sim/daemon/port.h"

#define WORKLOADS_MAX 4

/* Returns the scenario's kinds of clients. The list ends with NULL. */
const struct workload *const *workloads_of(enum sim_scenario scenario);

#endif
