/* The part of raftd that serves storaged: the product's raftd/storage.c,
 * compaction.c, condition.c and relay.c around the Raft core of raft_host.c.
 * Raft snapshots are storaged's real checkpoints. Their transfer is a model of
 * raftd/transfer.h in which a file arrives whole or not at all. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_RAFTD_SIDE_H
#define RAFTFS_TESTS_SIM_DAEMON_RAFTD_SIDE_H

#include "raftd/lag.h"
#include "tests/sim/daemon/task.h"

struct raftd_side;

/* Call the first after raft_host_start(), and the second when the process has
 * died. */
struct raftd_side *raftd_side_new(struct node *node);
void raftd_side_end(struct raftd_side *side);

/* Make a new link to that storaged. Returns storaged's end. */
int raftd_side_link(struct raftd_side *side, struct task *storaged);

/* Tell storaged the effects of the step that is being carried out. */
void raftd_side_tell(struct node *node);

/* The core wants the node with index `to` to have its snapshot. */
void raftd_side_send_snapshot(struct node *node, uint32_t to);

/* The node's raftd must be running. */
struct lag_facts raftd_side_lag_facts(const struct node *node);

/* Ask storaged for a checkpoint, as the log's scrubber may at any time. */
void raftd_side_want_checkpoint(struct node *node);

/* As present_lag() in raftd/control.c. Its raftd must run. */
struct lag raftd_side_lag(const struct node *node);

#endif
