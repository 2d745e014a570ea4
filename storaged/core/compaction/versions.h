/* Walks the extents of a map at all times: the undo records of each key, oldest
 * first, and then its present record. Each of these is a version.
 *
 * A step costs one seek and does not rely on the cursor. So the caller may
 * change the records that the walk has given. kv must not be that of an
 * undo_writer or of the past. A failure of the engine ends the walk.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_VERSIONS_H
#define RAFTFS_STORAGED_CORE_COMPACTION_VERSIONS_H

#include "storaged/core/record/chunkmap.h"

#define VERSION_PRESENT INT64_MAX

/* The moments with stamps in (after_ns, until_ns] show it. */
struct version {
	struct chunkmap_extent extent; /* chunk 0: none ended there */
	int64_t after_ns;	       /* -1: the walk began later */
	int64_t until_ns;
};

struct versions {
	struct kv *kv;
	uint64_t map;
	struct version last;	       /* that was given */
	struct version saved, present; /* the next; end UINT64_MAX: none */
};

/* Begin with the extents that end after `offset`. Of those that end at
 * offset + 1, leave out the undo records up to after_ns. */
void versions_begin(struct versions *walk, struct kv *kv, uint64_t map,
		    uint64_t offset, int64_t after_ns);

/* The end of the next version; UINT64_MAX: there is none. */
uint64_t versions_next_end(const struct versions *walk);

/* False: no further one ends at or before `to`, which is below UINT64_MAX. */
bool versions_next(struct versions *walk, uint64_t to, struct version *version);

/* May these two become one present record, without a change for any moment? */
bool versions_may_join(const struct version *left, const struct version *right);

/* Move to the first byte, in this map or a later one, that is in a present
 * extent or is the last one of an earlier version. False: there is none. */
bool versions_find(struct kv *kv, uint64_t *map, uint64_t *offset);

#endif
