/* The kernel's checks of open(2), for a file that CREATE finds instead of
 * making it. The kernel takes that file for new, and so checks no permissions.
 * Its other checks would come after the truncation. */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_MAY_OPEN_H
#define RAFTFS_CLIENT_MOUNT_OPS_MAY_OPEN_H

#include "client/mount/mount.h"

/* True: the kernel would let the request's caller open this file in `parent`
 * with these flags. False: it might not, so it must decide itself. */
bool may_open(fuse_req_t req, uint64_t parent, const struct raftfs_attr *file,
	      int flags);

#endif
