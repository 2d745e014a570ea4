/* The course of a seed in the scenarios of port.h. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_PHASES_H
#define RAFTFS_TESTS_SIM_DAEMON_PHASES_H

#include "tests/sim/world.h"

/* Limit the drawn profile to the conditions that the file layer is designed
 * for. */
void phases_profile(struct world *world);

/* Start the nodes, which must exist already, and run the seed to its end. */
void phases_run(struct world *world);

/* Let the workloads inspect the disks after the present event. */
void phases_inspect_soon(struct world *world);

#endif
