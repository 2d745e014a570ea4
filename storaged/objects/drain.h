/*
 * After `raftfs objects off`, reports in the log that this node no longer needs
 * the object store.
 *
 * Three conditions must hold. Backfill, which fetches missing chunks, has found
 * every chunk on this disk. A scrub since `objects off` has left no bad copy.
 * The pack files were synced after that.
 */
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

	/*
	 * Identifies the `objects off` for which a scrub of the chunks was
	 * already requested, by its log index (catalog.mode_index).
	 */
	uint64_t verified_mode_index;
	/*
	 * The number of the backfill pass over all chunks after which this
	 * module began a sync of the pack files; 0 if it has begun none.
	 */
	uint64_t walk;
	uint64_t syncs_before;
	bool is_telling;
};

/* Call it once a second. */
void drain_tick(struct drain *drain);

#endif
