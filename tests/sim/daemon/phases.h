/* Runs one seed of a scenario with the real storaged, through the phases that
 * port.h lists: faults, repair, rest and final checks. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_PHASES_H
#define RAFTFS_TESTS_SIM_DAEMON_PHASES_H

#include "tests/sim/world.h"

/* Limits world->profile, the randomly drawn parameters of the cluster, to the
 * conditions that storaged is designed for. */
void phases_profile(struct world *world);

/* Start the nodes, which must exist already, and run the seed to its end. */
void phases_run(struct world *world);

/* Let the workloads inspect the disks after the present event. */
void phases_inspect_soon(struct world *world);

#endif
