/* The special rules of a mount on a remote client.
 *
 * Such a mount cannot read a node's shared pages. So it caches answers only
 * with -o lease, where the lease proves that they are still right (rule K14,
 * MOUNT.md).
 *
 * The node checks permissions too, because it may count the caller as another
 * user than this kernel does.
 */
#ifndef RAFTFS_CLIENT_MOUNT_REMOTEMOUNT_H
#define RAFTFS_CLIENT_MOUNT_REMOTEMOUNT_H

#include "client/mount/mount.h"

/* Call once connected. Sets mount->remote and mount->anonymous. An error means
 * that the client's directory cannot be used: see raftfs_reason(). */
RFS_MUST_USE enum rfs_err remotemount_init(struct mount *mount);

/* Like remotemount_init(), but needs no connection, because an earlier process
 * has found out `anonymous`. */
void remotemount_resume(struct mount *mount, bool anonymous);

/* Makes the cache use the lease to decide whether its answers are still
 * right. */
void remotemount_share(struct mount *mount);

/* Might the node refuse a lookup in this directory that the kernel allows? The
 * kernel lets root pass, and the node may squash root. */
bool remotemount_hides(struct mount *mount, uint64_t dir);

/* Checks that the caller may open the file with these flags. Sets *version to
 * the file's version, unless the file is under a directory delegation. */
RFS_MUST_USE enum rfs_err remotemount_open(struct mount *mount,
					   struct raftfs *fs, uint64_t ino,
					   int flags, uint64_t *version);

/* Gets the node's ticket for an inode that was not reached by name. Returns
 * STALE if this client may not reach inodes by number (rule X2). */
RFS_MUST_USE enum rfs_err remotemount_fetch_ticket(struct raftfs *fs,
						   uint64_t ino);

#endif
