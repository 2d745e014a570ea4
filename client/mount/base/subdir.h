/* -o subdir: the directory that the mount shows as its root.
 *
 * The kernel calls its root node 1. All other code of the mount uses the
 * cluster's number for that directory, so node ids are translated where they
 * pass /dev/fuse: requests and notifications in fuse_compat.c, replies in
 * ops/reply.c. Programs see the cluster's number, as in a bind mount.
 *
 * A process has one mount, so the root is global. It is set before any thread
 * starts.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_SUBDIR_H
#define RAFTFS_CLIENT_MOUNT_BASE_SUBDIR_H

#include <stddef.h>
#include <stdint.h>

#include "client/lib/raftfs.h"

/* Makes the directory at `path` the root of the mount and of this connection.
 * The path is walked once, as the user of the process. Returns NOTDIR, or an
 * error of raftfs_walk(). */
RFS_MUST_USE enum rfs_err subdir_enter(struct raftfs *fs, const char *path);

/* Makes `ino` the root of the mount and of this connection. An earlier process
 * of the mount has found that directory by subdir_enter(). */
void subdir_resume(struct raftfs *fs, uint64_t ino);

/* Records the root's path as the user gave it. With is_whole, the path begins
 * at the cluster's root; otherwise at the connection's root. */
void subdir_set_path(const char *path, bool is_whole);
/* Writes the path from the cluster's root to the mount's root into `path`. */
void subdir_path(struct raftfs *fs, char *path, size_t bytes);

/* Makes the mount's root directory the root of the connection `to` as well.
 * `to` also gets the ticket (proof of access) that the connection `from` has
 * for that directory. */
void subdir_share(struct raftfs *from, struct raftfs *to);

/* Returns the inode number of the mount's root; RAFTFS_ROOT_INO without -o
 * subdir. */
uint64_t subdir_root(void);

/* The kernel's node id for an inode. */
uint64_t subdir_node_id(uint64_t ino);

/* If a request from /dev/fuse names the root by the kernel's node id 1,
 * replaces that id by the root's inode number in the cluster. */
void subdir_translate_request(void *request, size_t bytes);

#endif
