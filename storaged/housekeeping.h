/* Tasks of every second: watch disk space and the first catching up, end
 * sessions and grants that have run out, compact packs, make checkpoints that
 * free disk space, and feed the supervisor's watchdog. */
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
	struct cluster *cluster;
	struct submit *submit;
	struct read_barrier *read_barrier;
	struct chunk_gc *chunk_gc;
	struct chunk_ids *chunk_ids;
	bool *disk_full; /* only this module writes the flag */
};

struct housekeeping_events {
	/* Called when the state has all that was acknowledged before this
	 * start, or before the last housekeeping_restart(). */
	void (*caught_up)(void *ctx);
	/* Called once a second, for the tasks of other modules. */
	void (*tick)(void *ctx, bool leads);
};

struct housekeeping *housekeeping_new(const struct housekeeping_deps *deps,
				      const struct housekeeping_events *events,
				      void *ctx);
void housekeeping_free(struct housekeeping *housekeeping);

/* Call it when the state was replaced. The node then catches up, sweeps and
 * backfills once more. */
void housekeeping_restart(struct housekeeping *housekeeping);

#endif
