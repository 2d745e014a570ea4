/* Lists, copies and removes directories of the cluster, as root.
 *
 * Names are used only in their open directory, and no symbolic link is
 * followed. Depth costs no stack. Any thread; errors set volume_reason(). */
#ifndef RAFTFS_SERVICES_VOLUME_TREE_H
#define RAFTFS_SERVICES_VOLUME_TREE_H

#include <stdatomic.h>

#include "client/tree/listing.h"

#define TREE_ROOT_USER ((struct raftfs_who){.uid = 0, .gid = 0})

/* If `dir` is 0, the list is empty. After an error there is nothing to free. */
RFS_MUST_USE enum rfs_err tree_list(struct raftfs *fs, uint64_t dir,
				    struct listing *list);

/* Returns NOTDIR also for a symbolic link to a directory. */
RFS_MUST_USE enum rfs_err tree_open_dir(struct raftfs *fs, uint64_t parent,
					const char *name, bool makes,
					uint32_t mode, uint64_t *ino);

/* Like tree_open_dir(), for each component of `path` in turn. */
RFS_MUST_USE enum rfs_err tree_open_path(struct raftfs *fs, uint64_t top,
					 const char *path, bool makes,
					 uint64_t *ino);

/* Makes the empty directory `to` equal to `from`, which must not change. Files
 * share their data. A directory of the past is copied in batches.
 * CLOSED: *is_stopped was set. */
RFS_MUST_USE enum rfs_err tree_copy(struct raftfs *fs, uint64_t from,
				    uint64_t to, const atomic_bool *is_stopped);

/* Removes a name with all below it. Others may do the same meanwhile. */
RFS_MUST_USE enum rfs_err tree_remove(struct raftfs *fs, uint64_t parent,
				      const char *name,
				      const atomic_bool *is_stopped);

#endif
