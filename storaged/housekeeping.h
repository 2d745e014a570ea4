/* Runs storaged's periodic tasks, once a second.
 *
 * It watches the free disk space, and detects when the node has caught up with
 * the log after its start. It ends client sessions and grants of chunk ids that
 * have expired. It compacts pack files, makes checkpoints that free disk space,
 * and feeds the supervisor's watchdog.
 */
#ifndef RAFTFS_STORAGED_HOUSEKEEPING_H
#define RAFTFS_STORAGED_HOUSEKEEPING_H

#include <stdbool.h>

#include "storaged/runtime.h"

struct housekeeping;

struct housekeeping_deps {
	const struct runtime *rt;
	const struct members *members;
	struct state *state;
	struct packs *packs;
	struct raftd_link *raftd_link;
	struct checkpoint *checkpoint;
	struct state_scrub *state_scrub;
	struct submit *submit;
	struct read_barrier *read_barrier;
	struct chunk_gc *chunk_gc;
	struct chunk_ids *chunk_ids;
	bool *disk_full; /* only this module writes the flag */
};

struct housekeeping_events {
	/* Called when this node has applied every change that the cluster
	 * acknowledged before storaged started, or before the last
	 * housekeeping_restart(). */
	void (*caught_up)(void *ctx);
	/* Called once a second, for the tasks of other modules. */
	void (*tick)(void *ctx, bool leads);
};

struct housekeeping *housekeeping_new(const struct housekeeping_deps *deps,
				      const struct housekeeping_events *events,
				      void *ctx);
void housekeeping_free(struct housekeeping *housekeeping);

/* Call it when a snapshot has replaced the state. As after a start, the node
 * then catches up with the log, deletes unused chunks and fetches missing
 * chunks. */
void housekeeping_restart(struct housekeeping *housekeeping);

#endif
