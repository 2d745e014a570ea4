/* The part of raftd that serves storaged: the product's raftd/storage.c,
 * compaction.c, condition.c and relay.c around the Raft core of raft_host.c.
 * Raft snapshots are storaged's real checkpoints. Their transfer is a model of
 * raftd/transfer.h in which a file arrives whole or not at all. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_RAFTD_SIDE_H
#define RAFTFS_TESTS_SIM_DAEMON_RAFTD_SIDE_H

#include "raftd/lag.h"
#include "tests/sim/daemon/task.h"

struct raftd_side;

/* Call raftd_side_new() after raft_host_start(). Call raftd_side_end() when the
 * simulated raftd has died. */
struct raftd_side *raftd_side_new(struct node *node);
void raftd_side_end(struct raftd_side *side);

/* Makes a new connection between this raftd and that storaged. Returns the
 * descriptor of storaged's end. */
int raftd_side_link(struct raftd_side *side, struct task *storaged);

/* Sends storaged the results of the Raft step whose effects are being carried
 * out. */
void raftd_side_tell(struct node *node);

/* Sends the node's snapshot to the node with index `to`, as its Raft core has
 * asked. */
void raftd_side_send_snapshot(struct node *node, uint32_t to);

/* Returns the inputs from which raftd/lag.h estimates how far nodes are behind.
 * The node's raftd must be running. */
struct lag_facts raftd_side_lag_facts(const struct node *node);

/* Ask storaged for a checkpoint, as the log's scrubber may at any time. */
void raftd_side_want_checkpoint(struct node *node);

/* Returns this node's estimate of how far nodes are behind, as present_lag() in
 * raftd/control.c does. The node's raftd must be running. */
struct lag raftd_side_lag(const struct node *node);

#endif
