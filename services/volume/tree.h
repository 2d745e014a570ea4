/* Lists, copies and removes directories of the cluster, as root.
 *
 * Each name is resolved relative to an open directory, and no symbolic link is
 * followed. The functions do not recurse, so a deep tree cannot overflow the
 * stack. Any thread may call them. Errors set volume_reason().
 */
#ifndef RAFTFS_SERVICES_VOLUME_TREE_H
#define RAFTFS_SERVICES_VOLUME_TREE_H

#include <stdatomic.h>

#include "client/tree/listing.h"

#define TREE_ROOT_USER ((struct raftfs_who){.uid = 0, .gid = 0})

/* Lists the directory with the inode `dir`. If `dir` is 0, the list is empty.
 * After an error there is nothing to free. */
RFS_MUST_USE enum rfs_err tree_list(struct raftfs *fs, uint64_t dir,
				    struct listing *list);

/* Looks up the directory `name` in `parent`, and sets *ino. If `makes` is set,
 * a missing directory is created with `mode`. Returns NOTDIR for anything else
 * than a directory, also for a symbolic link to a directory. */
RFS_MUST_USE enum rfs_err tree_open_dir(struct raftfs *fs, uint64_t parent,
					const char *name, bool makes,
					uint32_t mode, uint64_t *ino);

/* Like tree_open_dir(), for each component of `path` in turn. */
RFS_MUST_USE enum rfs_err tree_open_path(struct raftfs *fs, uint64_t top,
					 const char *path, bool makes,
					 uint64_t *ino);

/* Copies the content of the directory `from` into the empty directory `to`.
 * `from` must not change meanwhile. The copied files share their data with the
 * originals. A directory in a snapshot is copied in batches. Returns CLOSED if
 * *is_stopped was set. */
RFS_MUST_USE enum rfs_err tree_copy(struct raftfs *fs, uint64_t from,
				    uint64_t to, const atomic_bool *is_stopped);

/* Removes `name` and everything below it. Other threads or hosts may remove the
 * same tree at the same time. */
RFS_MUST_USE enum rfs_err tree_remove(struct raftfs *fs, uint64_t parent,
				      const char *name,
				      const atomic_bool *is_stopped);

#endif
