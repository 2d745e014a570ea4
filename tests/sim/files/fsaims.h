/* Scripted faults, each aimed at one rule of storaged, with clients of their
 * own. Random faults rarely hit these situations. One script runs at a time,
 * while world->faults_on is set. The random faults pause during the first two
 * scripts:
 *
 *  strand    a node forwards a change, and hears nothing until it gives up
 *  depose    sessions are opened on a leader that is cut off, and on its
 *            successor
 *  delay     a node's raftd stops while it waits for a read index; a change
 *            is acknowledged elsewhere, and the node is asked about it
 *  garble    the data of an upload is damaged on its way to the peers
 *  overtake  changes free chunks while a node makes a checkpoint
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSAIMS_H
#define RAFTFS_TESTS_SIM_FILES_FSAIMS_H

#include "tests/sim/files/fsorder.h"

struct fsaims;

struct fsaims *fsaims_new(struct world *world, struct fsorder *order);

/* Returns true if a client of these faults still waits for an answer. */
bool fsaims_is_busy(const struct fsaims *aims);

#endif
