/* The simulated raftd around the real Raft core. It does what raftd/loop.c
 * does, on a simulated disk and network. */
#ifndef RAFTFS_TESTS_SIM_RAFT_HOST_H
#define RAFTFS_TESTS_SIM_RAFT_HOST_H

#include "tests/sim/node.h"

/* Starts raftd: reads the node's disk, and makes a Raft core from it. */
void raft_host_start(struct world *world, struct node *node);

/* The process has died: free the core, and drop what the disk had not made
 * durable. */
void raft_host_stop(struct world *world, struct node *node);

/* Continues raftd after a pause. If the core had computed a step before the
 * pause, its effects are carried out first. */
void raft_host_resume(struct world *world, struct node *node);

/* Event handlers, one for each kind of event. */
void raft_host_tick(struct world *world, struct event *event);
void raft_host_message(struct world *world, struct event *event);
void raft_host_disk(struct world *world, struct event *event);
void raft_host_recalled(struct world *world, struct event *event);
void raft_host_hint(struct world *world, struct event *event);
void raft_host_death(struct world *world, struct event *event);
void raft_host_propose(struct world *world, struct event *event);
void raft_host_flush(struct world *world, struct event *event);
void raft_host_read(struct world *world, struct event *event);
void raft_host_rtt(struct world *world, struct event *event);
void raft_host_snapshot(struct world *world, struct event *event);

/* Tells the Raft core that storaged has made this snapshot, or with
 * `installed`, has installed it. */
void raft_host_note_snapshot(struct world *world, struct node *node,
			     const struct raft_snapshot_meta *meta,
			     bool installed);

/* Run one step of the core for an event that the caller has made. */
void raft_host_event(struct world *world, struct node *node,
		     struct raft_event *event);

#endif
