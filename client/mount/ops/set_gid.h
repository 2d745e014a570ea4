/* Clears the set-gid bit of a file where ext4 does, and FUSE does not.
 *
 * A change of a file's content or owner takes the bit if the group may execute
 * the file. The kernel and the cluster see to that. The change also takes the
 * bit if the caller is not in the file's group, which only the mount knows. */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_SET_GID_H
#define RAFTFS_CLIENT_MOUNT_OPS_SET_GID_H

#include "client/mount/ops/changes.h"

bool set_gid_is_in_group(fuse_req_t req, gid_t gid);

/* Returns true if the change takes the bit because of the caller's groups. */
bool set_gid_must_go(const struct change *change);

/* Clears the bit in that case. Call it before the change is made. */
RFS_MUST_USE enum rfs_err set_gid_drop(struct change *change);

#endif
