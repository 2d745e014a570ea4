/* The special rules of a mount on a remote client, a host that is not a node.
 *
 * Such a mount cannot read the shared memory in which a node announces changes.
 * So it caches answers only with -o lease, where the lease proves that they are
 * still right (rule K14, MOUNT.md).
 *
 * The node checks permissions too, because it may map the caller to another
 * user than this kernel sees.
 */
#ifndef RAFTFS_CLIENT_MOUNT_REMOTEMOUNT_H
#define RAFTFS_CLIENT_MOUNT_REMOTEMOUNT_H

#include "client/mount/mount.h"

/* Call once connected. Sets mount->remote and mount->anonymous. An error means
 * that the client's directory cannot be used: see raftfs_reason(). */
RFS_MUST_USE enum rfs_err remotemount_init(struct mount *mount);

/* Like remotemount_init(), for a process that takes over the mount. It needs no
 * connection, because the earlier process has saved the value of
 * mount->anonymous. */
void remotemount_resume(struct mount *mount, bool anonymous);

/* Makes the cache of a remote mount check the rights of its callers. Without
 * -o lease, it keeps only answers about snapshots. */
void remotemount_limit_cache(struct mount *mount, bool has_lease);

/* Lets the cache of a remote mount use an answer about the present tree while
 * the lease proves that it is still right. Call it after leases_init(). */
void remotemount_share(struct mount *mount);

/* Returns true if the node might refuse a lookup in this directory that the
 * kernel allows. That can happen because the kernel lets root pass, while the
 * node may map root to another user. */
bool remotemount_hides(struct mount *mount, uint64_t dir);

/* Checks that the caller may open the file with these flags. Sets *version to
 * the file's version in the cluster. *version is not set if the mount has its
 * own copy of the file, under a directory delegation. */
RFS_MUST_USE enum rfs_err remotemount_open(struct mount *mount,
					   struct raftfs *fs, uint64_t ino,
					   int flags, uint64_t *version);

/* Gets a ticket, the node's signed permission to use an inode number, for an
 * inode that was not reached by name. Returns STALE if this client may not
 * reach inodes by number (rule X2). */
RFS_MUST_USE enum rfs_err remotemount_fetch_ticket(struct raftfs *fs,
						   uint64_t ino);

#endif
