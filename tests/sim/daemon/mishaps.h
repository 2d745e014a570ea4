/* Faults that need the real storaged or its clients, and outages that outlast
 * their timeouts. They are injected in addition to the faults of
 * tests/sim/faults.h. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_MISHAPS_H
#define RAFTFS_TESTS_SIM_DAEMON_MISHAPS_H

#include "common/os/work.h"
#include "tests/sim/node.h"

/* Chooses the kinds of fault for this seed, and injects them while
 * world->faults_on is set. */
void mishaps_init(struct world *world);

/* Call it when a worker thread of storaged is about to run the job `run`. It
 * may kill storaged, or cut the power, just after the job: before storaged's
 * event loop hears of the result. */
void mishaps_at_job(struct node *node, void (*run)(struct work *work));

/* End the faults that are still in effect. Damage to a disk stays. */
void mishaps_end(struct world *world);

#endif
