/* Lists a file's extents as a reader must see them (rule F27).
 *
 * Normally these are just the extents of the file's stored map. But a large
 * change of a file updates that map over several log entries; this is a "remap"
 * (inode.h). Meanwhile, these functions skip extents that will be deleted, and
 * report the others at their final offsets. So a change of any size is visible
 * at once and as a whole, also in a snapshot taken before the remap ends.
 *
 * Every function moves the cursor of kv. Errors: NOENT, or those of kv.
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

/* Collects the file's extents in [from, from + length) into *range. If there
 * are more than CHUNKMAP_COPY_MAX, the limit for one log entry, range->length
 * is shortened. */
void shown_gather(struct kv *kv, const struct inode *inode, uint64_t from,
		  uint64_t length, struct chunkmap_range *range);

#endif
