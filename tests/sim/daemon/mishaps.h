/* Faults that need the real storaged or its clients, and outages that outlast
 * their timeouts. They strike beside those of tests/sim/faults.h. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_MISHAPS_H
#define RAFTFS_TESTS_SIM_DAEMON_MISHAPS_H

#include "common/os/work.h"
#include "tests/sim/node.h"

/* Choose the kinds of this seed, and strike while world->faults_on. */
void mishaps_init(struct world *world);

/* A worker is about to call `run`. storaged may die, or the power may fail,
 * just after that: before its loop hears of the result. */
void mishaps_at_job(struct node *node, void (*run)(struct work *work));

/* End the faults that are still in effect. Damage to a disk stays. */
void mishaps_end(struct world *world);

#endif
