/* Faults that need the real storaged or its clients, and outages that outlast
 * their timeouts. They strike beside those of tests/sim/faults.h. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_MISHAPS_H
#define RAFTFS_TESTS_SIM_DAEMON_MISHAPS_H

#include "tests/sim/world.h"

/* Choose the kinds of this seed, and strike while world->faults_on. */
void mishaps_init(struct world *world);

/* Undo those that last. Damage to a disk stays. */
void mishaps_end(struct world *world);

#endif
