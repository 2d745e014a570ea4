/* Scripted sequences of faults, for cases that random faults would take years
 * to find. A phase of a script ends when its event has happened, or after a
 * time limit. There are two scripts.
 *
 * `figure-8` repeats figure 8 of the Raft paper, in a cluster that sends one
 * entry at a time. Leader A is cut off with entries that nobody else has. B is
 * elected, and is cut off before anybody gets its first entry. A returns, and
 * its old entries reach a majority. A is cut off at once, and B returns. If A
 * has committed those entries of an older term by counting their copies,
 * committed entries are now lost. The phases:
 *
 *  calm -> A is cut off -> B wins, all are cut off -> A has a majority
 *  -> A commits, the others join B -> calm
 *
 * `forget` splits the cluster into two halves that do not hear each other. One
 * node hears both, and votes for a candidate of one half. That node dies at
 * once, and is back before the other half asks for its vote in the same term.
 * If its vote was not durable, it votes twice. The phases:
 *
 *  calm -> split, leader dies -> vote given, voter dies -> calm
 */
#ifndef RAFTFS_TESTS_SIM_SCHEDULES_H
#define RAFTFS_TESTS_SIM_SCHEDULES_H

#include "tests/sim/node.h"

bool schedules_apply(const struct world *world);

/* The first adjusts world->profile, the cluster's parameters, so that the
 * scripted faults can have their effect. The second starts the script. */
void schedules_profile(struct world *world);
void schedules_init(struct world *world);

/* The handler of EVENT_SCHEDULE. */
void schedules_look(struct world *world, struct event *event);

/* Call these when a node has won an election, has committed for the first time
 * as leader, or has sent a message. */
void schedules_after_win(struct world *world, struct node *node);
void schedules_after_commit(struct world *world, struct node *node);
void schedules_after_send(struct world *world, struct node *node,
			  const struct raft_message *message);

#endif
