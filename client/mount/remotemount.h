/* The special rules of a mount on a remote client.
 *
 * It has no pages of a node. So it keeps answers only with -o lease, which then
 * proves them (rule K14, MOUNT.md).
 *
 * The node checks permissions too, because it may count the caller as another
 * user than this kernel does.
 */
#ifndef RAFTFS_CLIENT_MOUNT_REMOTEMOUNT_H
#define RAFTFS_CLIENT_MOUNT_REMOTEMOUNT_H

#include "client/mount/mount.h"

/* Once connected; sets mount->remote and mount->anonymous. An error means that
 * the client's directory cannot be used: see raftfs_reason(). */
RFS_MUST_USE enum rfs_err remotemount_init(struct mount *mount);

/* The same without a connection, if an earlier process has found that out. */
void remotemount_resume(struct mount *mount, bool anonymous);

/* Let the lease prove the cache's answers. */
void remotemount_share(struct mount *mount);

/* Might the node refuse a lookup in this directory that the kernel allows? The
 * kernel lets root pass, and the node may squash root. */
bool remotemount_hides(struct mount *mount, uint64_t dir);

/* May the caller open the file with these flags? *version: of the file; it
 * stays as it is if the file is held. */
RFS_MUST_USE enum rfs_err remotemount_open(struct mount *mount,
					   struct raftfs *fs, uint64_t ino,
					   int flags, uint64_t *version);

/* For an inode that was not reached by name. STALE: this client gets none that
 * way (rule X2). */
RFS_MUST_USE enum rfs_err remotemount_fetch_ticket(struct raftfs *fs,
						   uint64_t ino);

#endif
