/* Runs the simulation of one seed from beginning to end. */
#ifndef RAFTFS_TESTS_SIM_RUN_H
#define RAFTFS_TESTS_SIM_RUN_H

#include "tests/sim/world.h"

/* Builds a cluster, injects faults for options->duration_ns, ends the faults,
 * and checks that the cluster recovers. After a violation it does not return
 * (see world_violate()). Otherwise it sets result->finished and
 * result->digest. */
void run_seed(const struct sim_options *options, struct sim_result *result);

#endif
