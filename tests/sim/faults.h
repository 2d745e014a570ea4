/* Injects the simulator's random faults: decides what goes wrong, when, and for
 * how long. */
#ifndef RAFTFS_TESTS_SIM_FAULTS_H
#define RAFTFS_TESTS_SIM_FAULTS_H

#include "tests/sim/node.h"

/* Chooses the kinds of fault for this seed, and begins to inject them. */
void faults_init(struct world *world);

/* Injects no random fault for this long, so that a scripted fault has time to
 * take effect. */
void faults_rest(struct world *world, int64_t duration_ns);
bool faults_are_resting(const struct world *world);

/* Ends the fault phase: undoes all faults, and restarts all processes that are
 * down. */
void faults_end(struct world *world);

/* The following functions are called at critical moments, and may crash the
 * node's raftd. This one is called just after a message has left. */
void faults_after_send(struct world *world, struct node *node,
		       const struct raft_message *message);
/* The node has just won an election, and has told nobody yet. */
void faults_after_win(struct world *world, struct node *node);
/* The node has put a new membership, or a new lease duration, into its log, and
 * has sent that entry to nobody yet. */
void faults_after_change(struct world *world, struct node *node);
void faults_after_setting(struct world *world, struct node *node);
void faults_after_commit(struct world *world, struct node *node);

/* Event handlers, one for each kind of event. */
void faults_strike(struct world *world, struct event *event);
void faults_heal(struct world *world, struct event *event);
void faults_suspend_end(struct world *world, struct event *event);

#endif
