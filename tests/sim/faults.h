/* What goes wrong, when, and for how long. */
#ifndef RAFTFS_TESTS_SIM_FAULTS_H
#define RAFTFS_TESTS_SIM_FAULTS_H

#include "tests/sim/node.h"

/* Choose which kinds of fault this seed sees; start striking. */
void faults_init(struct world *world);

/* Draw no random fault for this long, so that an aimed fault has time to
 * work. */
void faults_rest(struct world *world, int64_t duration_ns);
bool faults_are_resting(const struct world *world);

/* End of the fault phase: undo everything, restart everybody. */
void faults_end(struct world *world);

/* The following functions are called at critical moments, and may crash the
 * node's raftd. This one is called just after a message has left. */
void faults_after_send(struct world *world, struct node *node,
		       const struct raft_message *message);
/* The node has just won an election, and has told nobody yet. */
void faults_after_win(struct world *world, struct node *node);
/* The node has put a membership or a lease setting into its log, and has sent
 * it to nobody yet. */
void faults_after_change(struct world *world, struct node *node);
void faults_after_setting(struct world *world, struct node *node);
void faults_after_commit(struct world *world, struct node *node);

/* Event handlers, one for each kind of event. */
void faults_strike(struct world *world, struct event *event);
void faults_heal(struct world *world, struct event *event);
void faults_suspend_end(struct world *world, struct event *event);

#endif
