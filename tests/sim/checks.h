/* The invariants, by name. They are checked after every step.
 *
 *  1 election-safety     a term has one leader, elected by a quorum of the
 *                        membership in that leader's log
 *  2 log-matching        logs with the same index and term have the same entry
 *                        there, and the same entries before it
 *  3 leader-completeness a new leader has every entry that was committed before
 *  4 state-safety        all state machines apply the same entries in order,
 *                        with the same results, and end with the same records
 *    exactly-once        a write takes effect once, however often it is logged
 *  5 committed-durable   a committed entry is on a quorum of disks, and is
 *                        never truncated. The nodes that lose it are never a
 *                        quorum. A damaged disk counts up to its floor
 *  6 commit-rule         a leader commits by counting only entries of its term;
 *                        no node knows of a commit before a leader has made it
 *  7 stamps-rise         stamps strictly rise along every log (I4)
 *  8 acks                no message claims what the disk does not hold
 *  9 hard-state          a term never goes back; a node votes once in each term
 * 10 clock-bound         a usable clock page contains the true timeline (I2)
 * 11 anchor              a timeline stays fixed while its leader leads (I1)
 *    hand-over           the record in a term's first entry contains the old
 *                        timeline (I3); timeline.h checks the new timeline
 * 12 lease-exclusive     while a lease lets a node read, the node knows of
 *                        every committed command
 * 13 read-point          a read point covers all that was committed before the
 *                        read was asked for
 * 14 linearizability     the whole client history is linearizable (history.h)
 * 15 mirror              the core's log and view are what its effects said
 * 16 liveness            within bounded time after the faults, there are a
 *                        leader, a write, reads on every node, and equal logs
 *    membership          a core uses the newest membership in its log
 *    joint               a membership follows another only by an allowed step
 *    one-change          a change begins only after the previous change and an
 *                        entry of the leader's term are committed
 *    joiner              a node that is in no membership yet does not vote
 * 17 busy-loop           a core does not tick without end
 *    addressing          no message goes to a node that does not exist
 */
#ifndef RAFTFS_TESTS_SIM_CHECKS_H
#define RAFTFS_TESTS_SIM_CHECKS_H

#include "tests/sim/node.h"

void checks_init(struct world *world);

/* The simulated node calls these checks, in this order, while it carries out
 * the effects of one step of its Raft core. */
void checks_hard_state(struct world *world, struct node *node, uint64_t term,
		       uint32_t voted_for);
void checks_reset(struct world *world, struct node *node,
		  const struct raft_snapshot_meta *meta,
		  const struct fact *base);
void checks_truncate(struct world *world, struct node *node, uint64_t from);
void checks_step(struct world *world, struct node *node);
void checks_send(struct world *world, struct node *node,
		 const struct raft_message *message);
void checks_commit(struct world *world, struct node *node, uint64_t from,
		   uint64_t to);
void checks_read_asked(struct world *world, struct node *node, uint64_t token);
void checks_read(struct world *world, struct node *node,
		 const struct raft_read_done *done);
void checks_log(struct world *world, struct node *node);
void checks_page(struct world *world, struct node *node);

/* Call it after a simulated crash has removed the unsynced end of the node's
 * log. */
void checks_crashed(struct world *world, struct node *node);

/* Checks that the time interval which the node's clock publishes contains the
 * true cluster time. Call it only while that clock is marked as usable. */
void checks_clock(struct world *world, struct node *node);

/* Call checks_applied() after storaged has applied an entry, with the outcome
 * of machine_apply(). Call checks_snapshot() after storaged has installed a
 * snapshot. */
void checks_applied(struct world *world, struct node *node,
		    const struct fact *fact, enum rfs_err err,
		    const struct machine_result *result);
void checks_snapshot(struct world *world, struct node *node);

/* Returns true if all nodes agree on everything. The last phase of a run, after
 * the faults, waits for that. */
bool checks_converged(struct world *world);

#endif
