/* Initializes the modules of a mount, before its FUSE session begins. */
#ifndef RAFTFS_CLIENT_MOUNT_MODULES_H
#define RAFTFS_CLIENT_MOUNT_MODULES_H

#include "client/mount/mount.h"

/* Initializes the tables of inodes, files and pages. Call it first. */
void modules_init_tables(struct mount *mount);

/* Initializes the other modules, which need mount->fs. A cache_bytes of 0 turns
 * the cache off. A commit_ns of 0 turns directory delegations off, so the mount
 * makes no changes of directories locally. */
void modules_init(struct mount *mount, size_t cache_bytes, int64_t commit_ns);

#endif
