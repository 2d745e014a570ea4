/* A simplified storaged for the Raft scenarios, around the real file state
 * machine and the real lease check. It proposes commands, reads by lease or by
 * read index, and keeps checkpoints. */
#ifndef RAFTFS_TESTS_SIM_STORAGE_H
#define RAFTFS_TESTS_SIM_STORAGE_H

#include "tests/sim/node.h"

struct storage_reply {
	/* False if this node has no answer; the client then asks another. */
	bool ok;
	struct register_answer answer;
};

void storage_start(struct world *world, struct node *node);

/* Drops storaged's durable state, because the node's disk is lost. */
void storage_wipe(struct node *node);

/* The durable snapshot at that index, or NULL. */
const struct stored_snapshot *storage_snapshot(const struct node *node,
					       uint64_t index);

/* Event handlers, one for each kind of event. */
void storage_request(struct world *world, struct event *event);
void storage_committed(struct world *world, struct event *event);
void storage_proposed(struct world *world, struct event *event);
void storage_early(struct world *world, struct event *event);
void storage_read(struct world *world, struct event *event);
void storage_body(struct world *world, struct event *event);

#endif
