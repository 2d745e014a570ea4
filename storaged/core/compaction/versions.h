/* Walks the past and present extents of a file's extent map. For each key (the
 * end of an extent) it gives the undo records, oldest first, and then the
 * present record. Each of these records is a "version".
 *
 * A step costs one seek and does not rely on the cursor. So the caller may
 * change the records that the walk has returned. kv must belong neither to an
 * undo_writer nor to a past moment. A failure of kv ends the walk.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_VERSIONS_H
#define RAFTFS_STORAGED_CORE_COMPACTION_VERSIONS_H

#include "storaged/core/record/chunkmap.h"

#define VERSION_PRESENT INT64_MAX

/* An extent, and the period (after_ns, until_ns] in which it was valid. Kept
 * past states ("moments") with a timestamp in that period show this extent. */
struct version {
	/* extent.chunk is 0 if the file had no extent with this end offset
	 * during that period. */
	struct chunkmap_extent extent;
	/* Start of the period. It is -1 if unknown, because the walk has
	 * skipped the previous version of this extent. */
	int64_t after_ns;
	int64_t until_ns;
};

struct versions {
	struct kv *kv;
	uint64_t map;
	struct version last; /* the version that was returned last */
	/* The next undo record and the next present record. extent.end is
	 * UINT64_MAX if there is no such record. */
	struct version saved, present;
};

/* Begins a walk over the extents that end after `offset`. Pass 0 as after_ns to
 * get all their versions. To resume an interrupted walk, pass a timestamp. The
 * walk then skips the versions up to that timestamp, but only for the extent
 * that ends at offset + 1. */
void versions_begin(struct versions *walk, struct kv *kv, uint64_t map,
		    uint64_t offset, int64_t after_ns);

/* Returns the end offset of the next version, or UINT64_MAX at the end of the
 * map. */
uint64_t versions_next_end(const struct versions *walk);

/* Gets the next version. Returns false if no further version ends at or before
 * `to`, which must be below UINT64_MAX. */
bool versions_next(struct versions *walk, uint64_t to, struct version *version);

/* Returns true if the two extents can be joined into one present extent,
 * without changing what any snapshot or other past state shows. */
bool versions_may_join(const struct version *left, const struct version *right);

/* Advances *map and *offset to the next byte that compaction must examine. That
 * is a byte of a present extent, or the last byte of an old extent. Returns
 * false if neither this extent map nor a later one has such a byte. */
bool versions_find(struct kv *kv, uint64_t *map, uint64_t *offset);

#endif
