/* Changes the simulated cluster's members while the other faults go on.
 *
 * A simulated operator adds, removes, replaces and promotes nodes. Now and then
 * it sends its request to a node that does not lead. A machine may first be
 * lost for good; the operator then retries until another machine has replaced
 * it. Removed machines keep running, and must not disturb the cluster. The
 * operator removes no healthy machine while another is lost or damaged.
 *
 * This file computes memberships and quorums from the recorded log entries
 * (facts.h), independently of raftd's code.
 */
#ifndef RAFTFS_TESTS_SIM_CHANGES_H
#define RAFTFS_TESTS_SIM_CHANGES_H

#include "tests/sim/node.h"

void changes_init(struct world *world);
void changes_end(struct world *world);

/* Event handlers: the operator chooses its next change; the operator's request
 * reaches a raftd. */
void changes_next(struct world *world, struct event *event);
void changes_request(struct world *world, struct event *event);
/* Takes raftd's answer to a proposal. Returns true if the proposal was a
 * membership change of the simulated operator. */
bool changes_answered(struct world *world, struct node *node,
		      const struct raft_proposal_done *done);

/* The next four functions serve the simulated operator in runs with the real
 * storaged (files/fsmembers.h). */

/* Sends a request for a membership change, usually to the leader. The request
 * may be refused or lost. */
void changes_ask(struct world *world, enum raft_change change, uint32_t id,
		 uint32_t replaces);
/* Returns true if the last request of changes_ask() may still be answered. */
bool changes_is_asking(struct world *world);
/* Returns the id of a running machine for a new node, or 0 if the world has no
 * room for another machine. */
uint32_t changes_machine(struct world *world);
/* Returns true if no member is lost or has a damaged log. */
bool changes_is_healthy(const struct world *world);

/* Returns the membership that is in force in a log of `node`. `last` is the
 * last entry of that log, or NULL if the log is empty. The result has no
 * members if the machine was added later and has not learnt a membership yet.
 */
struct raft_membership changes_by(const struct world *world,
				  const struct node *node,
				  const struct fact *last);
/* Returns the membership that holds for the node's own log. */
struct raft_membership changes_held(const struct world *world,
				    const struct node *node);
/* Returns the newest committed membership. */
struct raft_membership changes_committed(const struct world *world);
bool changes_is_member(const struct world *world, const struct node *node);
/* Returns true for a member whose machine is not lost. */
bool changes_takes_part(const struct world *world, const struct node *node);

/* Returns true if `nodes`, a mask with the bit (1 << index) for each node, is a
 * quorum of `membership`. */
bool changes_is_quorum(const struct raft_membership *membership,
		       uint32_t nodes);

/* Returns true if the cluster would still have a quorum without `nodes`, a mask
 * with a bit for each node's index. That must hold both now and after the
 * membership changes that are under way. */
bool changes_can_spare(const struct world *world, uint32_t nodes);
/* Returns a bit for each node that is lost, or whose disk is lost or
 * damaged. */
uint32_t changes_ailing(const struct world *world);

/* Checks the rules for membership changes on this node. Call it after a step of
 * the node's Raft core, when the step's changes are in the node's log. */
void changes_check(struct world *world, struct node *node);

/* Checks that the node already knows a membership, without which it must not
 * vote. Call it when the node grants a vote or becomes a candidate. */
void changes_check_vote(struct world *world, const struct node *node);

/* Check the membership that the core reports for a snapshot at this log
 * index. */
void changes_check_at(struct world *world, struct node *node, uint64_t index,
		      const struct raft_membership *membership);

/* Returns true if the node's core knows a membership at this log index. */
bool changes_known_at(const struct node *node, uint64_t index);

/* Returns true if no membership change is under way or still to come. The last
 * phase of a run waits for that. */
bool changes_settled(const struct world *world);

#endif
