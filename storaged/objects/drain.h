/* After `raftfs objects off`, reports in the log that this node no longer needs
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

	/* The log index (catalog.mode_index) of the last `raftfs objects off`
	 * for which this module has requested a check of all chunks (a scrub).
	 */
	uint64_t verified_mode_index;
	/* The serial number of the backfill pass (backfill.h) after which this
	 * module last started a sync of the pack files; 0 before the first such
	 * sync. It starts that sync when a pass has found all chunks on this
	 * disk. */
	uint64_t walk;
	uint64_t syncs_before;
	bool is_telling;
};

/* Call it once a second. */
void drain_tick(struct drain *drain);

#endif
