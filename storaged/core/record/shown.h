/* The extents that a file shows, at the offsets of the file (rule F27).
 *
 * These are the extents of its map, except while the inode has a remap
 * (inode.h). Then dead extents are left out, and those that are not in place
 * yet appear where they will be. So a change of any size is visible at once and
 * as a whole, also in a moment that is made before the remap ends.
 *
 * Every function moves the cursor. Errors: NOENT, or those of the engine.
 */
#ifndef RAFTFS_STORAGED_CORE_RECORD_SHOWN_H
#define RAFTFS_STORAGED_CORE_RECORD_SHOWN_H

#include "storaged/core/record/chunkmap.h"

/* shown_seek() finds the first extent that ends after `offset`. shown_next()
 * finds the extent after *extent. */
RFS_MUST_USE enum rfs_err shown_seek(struct kv *kv, const struct inode *inode,
				     uint64_t offset,
				     struct chunkmap_extent *extent);
RFS_MUST_USE enum rfs_err shown_next(struct kv *kv, const struct inode *inode,
				     struct chunkmap_extent *extent);

/* Collect the extents of [from, from + length). If there are more than one
 * entry may copy, range->length is shortened. */
void shown_gather(struct kv *kv, const struct inode *inode, uint64_t from,
		  uint64_t length, struct chunkmap_range *range);

#endif
