/* Prepares a batch of mapped pages so that it overwrites nothing that another
 * host has written since the kernel read those pages (rule Q12, MOUNT.md).
 *
 * The batch names a version of the file, and the cluster refuses it with
 * CHANGED if the file has another. If the pages may be older than that version,
 * they are first merged with the cluster's content (page_bases.h).
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_WRITE_MERGE_H
#define RAFTFS_CLIENT_MOUNT_FILE_WRITE_MERGE_H

#include "client/mount/file/write_batch.h"

/* Call it before each attempt to send the batch. `ahead` is the span of the
 * mapped batch that is in flight before this one, or all zero. May read from
 * the cluster. Returns CHANGED if the pages cannot be merged, and then sets
 * batch->has_conflict. Any other error is temporary, or the file is gone. */
RFS_MUST_USE enum rfs_err write_merge_prepare(struct write_batch *batch,
					      struct page_bases *bases,
					      struct raftfs *fs,
					      struct page_bases_span ahead);

#endif
