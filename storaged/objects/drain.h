/* Tells the log when this node no longer needs the object store: backfill has
 * found every chunk on this disk, a scrub since `objects off` has left no bad
 * copy, and the packs were synced after that. */
#ifndef RAFTFS_STORAGED_OBJECTS_DRAIN_H
#define RAFTFS_STORAGED_OBJECTS_DRAIN_H

#include "storaged/bucket/store_probe.h"

/* Set the first five members; the others begin as zeros. */
struct drain {
	const struct objects_deps *objects;
	struct packs *packs;
	struct backfill *backfill;
	struct checkpoint *checkpoint;
	struct chunk_scrub *scrub;

	uint64_t verified_mode_index; /* for which the scrub was asked */
	uint64_t walk; /* after which a sync has begun; 0: none has */
	uint64_t syncs_before;
	bool is_telling;
};

/* Once a second. */
void drain_tick(struct drain *drain);

#endif
