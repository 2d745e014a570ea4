/* Checks that cluster time continues across changes of leader (I4, I13, I14).
 * Each leader begins its own time scale, a "timeline", with a new epoch number.
 * The invariants:
 *
 *  time-goes-on   no reading of a clock page is before an earlier reading, on
 *		   any node, of the same epoch or an earlier one
 *  time-made-up   a timeline begins at or above each one that readers can see,
 *		   however long the log was quiet
 *  time-not-ahead it begins above them by no more than its leader's last
 *		   exchange allows; if an older timeline or a voter's odd clock
 *		   has run ahead, by no more than a voter's own lead and the
 *		   time that its answer took
 *  cold-start     no wall clock moves the timeline, also after a reboot of all
 *
 * An old timeline may still be read after a later one began. It may then run
 * ahead of the later one, at a rate of up to rho.
 *
 * A node forgets what it knew of the time when it reboots or loses its disk.
 * With such a node's vote, a leader may begin its timeline too early. The first
 * two checks then start again from that timeline.
 */
#ifndef RAFTFS_TESTS_SIM_TIMELINE_H
#define RAFTFS_TESTS_SIM_TIMELINE_H

#include "tests/sim/node.h"

void timeline_init(struct world *world);

/* raftd saves its lower and upper limit for the cluster's time in a file. Call
 * timeline_start() when raftd starts; it gives raftd the saved limits. Call
 * timeline_step() after each Raft step; it updates the file. */
void timeline_start(struct node *node, struct raft_restart *restart);
void timeline_step(struct world *world, struct node *node);

void timeline_send(struct world *world, struct node *node,
		   const struct raft_message *message);
/* Call it before the Raft step that this message causes. A vote may make the
 * node leader, and so begin a new time scale. */
void timeline_receive(const struct world *world, struct node *node,
		      const struct raft_message *message);

/* Call it when the node, as a new leader, has begun its own time scale
 * (timeline). `cold` is true if this may be a cold start, where no voter knows
 * the previous time. */
void timeline_open(struct world *world, struct node *node, bool cold);
/* Checks that `told`, a reading of the node's published clock, does not go
 * back. That clock must be usable. */
void timeline_read(struct world *world, struct node *node,
		   struct interval told);
/* Tells the checks that a raw clock has jumped ahead by leap_ns. */
void timeline_leap(struct world *world, int64_t leap_ns);

#endif
