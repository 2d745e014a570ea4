/* The modules of a mount, as they are before its FUSE session begins. */
#ifndef RAFTFS_CLIENT_MOUNT_MODULES_H
#define RAFTFS_CLIENT_MOUNT_MODULES_H

#include "client/mount/mount.h"

/* The tables of inodes, files and pages. They come first. */
void modules_init_tables(struct mount *mount);

/* The others need mount->fs. 0 turns the cache or the delegations off. */
void modules_init(struct mount *mount, size_t cache_bytes, int64_t commit_ns);

#endif
