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

	/* The catalog's mode_index for which a scrub was requested. */
	uint64_t verified_mode_index;
	/* The number of the backfill walk after which a sync of the packs has
	 * begun; 0 if no sync has begun. */
	uint64_t walk;
	uint64_t syncs_before;
	bool is_telling;
};

/* Call it once a second. */
void drain_tick(struct drain *drain);

#endif
