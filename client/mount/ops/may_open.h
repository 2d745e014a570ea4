/* Repeats the kernel's checks of open(2), for a CREATE request that finds an
 * existing file. The kernel assumes that the file is new, and so checks no
 * permissions. Its other checks would come too late, after O_TRUNC has emptied
 * the file. */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_MAY_OPEN_H
#define RAFTFS_CLIENT_MOUNT_OPS_MAY_OPEN_H

#include "client/mount/mount.h"

/* Returns true if the kernel would certainly let the request's caller open this
 * file in `parent` with these flags. After false, the kernel must make the
 * check itself. */
bool may_open(fuse_req_t req, uint64_t parent, const struct raftfs_attr *file,
	      int flags);

#endif
