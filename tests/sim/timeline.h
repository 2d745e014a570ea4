/* Cluster time across leaders: what must hold of it (I4, I13, I14).
 *
 *  time-goes-on   no reading of a clock page is before an earlier reading, on
 *		   any node, of the same epoch or an earlier one
 *  time-made-up   a timeline begins at or above each one that readers can see,
 *		   however long the log was quiet
 *  time-not-ahead it begins above them by no more than its leader's last
 *		   exchange allows; if an older timeline or a voter's odd clock
 *		   has run ahead, by no more than a voter's own lead and the
 *		   time that its answer took
 *  cold-start     only a quorum that has met no leader since it started can
 *		   move time by its wall clocks
 *
 * A timeline that is still read after a later one began may run ahead of the
 * later one, at a rate of up to rho. The first two checks begin anew where a
 * timeline was opened too early with the vote of a node that had lost its
 * reckoning: by a reboot, or with its disk.
 */
#ifndef RAFTFS_TESTS_SIM_TIMELINE_H
#define RAFTFS_TESTS_SIM_TIMELINE_H

#include "tests/sim/node.h"

void timeline_init(struct world *world);

/* Call the first when raftd starts; it gives raftd the reckoning from its file.
 * Call the second after each step; it updates that file. */
void timeline_start(struct node *node, struct raft_restart *restart);
void timeline_step(struct world *world, struct node *node);

void timeline_send(struct world *world, struct node *node,
		   const struct raft_message *message);
/* Call it before the step that this message causes, because a vote may open a
 * timeline. */
void timeline_receive(const struct world *world, struct node *node,
		      const struct raft_message *message);

/* The node's view shows a new timeline. `cold` is true if this may be a cold
 * start, where no voter can bound the old timeline. */
void timeline_open(struct world *world, struct node *node, bool cold);
/* Check a reading of the node's clock page. The page must be usable. */
void timeline_read(struct world *world, struct node *node,
		   struct interval told);
/* A raw clock leaps ahead. */
void timeline_leap(struct world *world, int64_t leap_ns);

#endif
